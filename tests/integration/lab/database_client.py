# SPDX-License-Identifier: BSD-3-Clause
"""Usage: database_client.py postgresql|redis HOST,HOST

Writes five rows a second to whichever host accepts them. Prints each acknowledged row's number, and the time."""

import contextlib
import functools
import itertools
import sys
import time

import psycopg2
import redis

OPTIONS = "user=postgres target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1"


def connect_to_postgresql(hosts: str):
    """Returns a function that writes a row."""
    connection = psycopg2.connect(OPTIONS, host=hosts, keepalives_interval=1)

    def write(row):
        with connection, connection.cursor() as cursor:
            cursor.execute("INSERT INTO written VALUES (%s)", [row])

    return write


def connect_to_redis(hosts: str):
    """Returns a function that writes a row."""
    for host in hosts.split(","):
        server = redis.Redis(host, socket_timeout=2)
        with contextlib.suppress(redis.RedisError):
            if server.info("replication")["role"] == "master":
                return functools.partial(server.rpush, "written")
    raise redis.RedisError("no primary")


def main() -> None:
    connect = {"postgresql": connect_to_postgresql, "redis": connect_to_redis}[sys.argv[1]]
    write = None
    for row in itertools.count():
        try:
            write = write or connect(sys.argv[2])
            write(row)
            print(row, time.monotonic(), flush=True)
        except (psycopg2.Error, redis.RedisError):
            write = None
        time.sleep(0.2 - time.monotonic() % 0.2)


if __name__ == "__main__":
    main()
