# SPDX-License-Identifier: BSD-3-Clause
"""Usage: postgres_client.py HOST,HOST

Writes five rows a second to whichever host accepts them. Prints each acknowledged row's number, and the time."""

import itertools
import sys
import time

import psycopg2

OPTIONS = "user=postgres target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1"


def main() -> None:
    connection = None
    for row in itertools.count():
        try:
            connection = connection or psycopg2.connect(OPTIONS, host=sys.argv[1], keepalives_interval=1)
            with connection, connection.cursor() as cursor:
                cursor.execute("INSERT INTO written VALUES (%s)", [row])
            print(row, time.monotonic(), flush=True)
        except psycopg2.Error:
            connection = None
        time.sleep(0.2 - time.monotonic() % 0.2)


if __name__ == "__main__":
    main()
