/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/etcd/client.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <curl/curl.h>

#include "common/base/array.h"
#include "common/base/one_line.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/loop_timer.h"
#include "qnetd/logic/owner.h"

#define ANSWER_SIZE_MAX (32u << 20)
#define PASSWORD_SIZE_MAX 1024
#define ERROR_SIZE 256
#define EVENTS_PER_TURN 8
/* Logins get a long timeout and a rate limit, because etcd needs 0.1 s to check a password. */
#define LOGIN_TIMEOUT_MS 3000
#define LOGIN_INTERVAL_MS 1000
/*
 * How often the login is renewed. An etcd member that we do not use forgets our token after five minutes. We
 * need such members when etcd has lost its leader, and it is then too late to log in.
 */
#define LOGIN_RENEWAL_MS 60000
/* etcd's answer to a login after `etcdctl auth disable`. Its HTTP status depends on the version. */
#define AUTH_IS_DISABLED "authentication is not enabled"
#define HTTP_NOT_FOUND 404

struct etcd_request {
    CURL *easy; /* NULL while no request is in flight */
    struct curl_slist *headers;
    char *body;
    size_t member;
    struct q_buf answer;
    char error[CURL_ERROR_SIZE];
    etcd_answer_fn on_answer;
    void *data;
};

struct etcd_client {
    qb_loop_t *loop;
    const struct settings *settings;
    CURLM *multi;
    int epoll_fd; /* libcurl's sockets */
    struct loop_timer timer;
    size_t member;
    struct etcd_request lanes[ETCD_LANE_COUNT];

    json_t *credentials; /* NULL without etcd_user */
    struct etcd_request login;
    uint64_t login_ms;            /* when the latest login began */
    json_t *authorization;        /* the header line with the token; NULL: none yet */
    char login_error[ERROR_SIZE]; /* why the latest login failed, or "" */
};

/* ---- loading libcurl ----------------------------------------------------------------------------------- */

/*
 * libcurl brings in more than twenty other libraries, among them a second TLS stack and Kerberos. Most
 * arbiters have no etcd, so libcurl is loaded only when a client is created. Only the static build is linked
 * with it.
 */
#define LIBCURL "libcurl.so.4"
/* clang-format off */
#define EACH_CURL_FUNCTION(X) \
    X(easy_cleanup) X(easy_getinfo) X(easy_init) X(easy_perform) \
    X(easy_setopt) X(easy_strerror) X(global_init) X(multi_add_handle) \
    X(multi_cleanup) X(multi_info_read) X(multi_init) X(multi_remove_handle) \
    X(multi_setopt) X(multi_socket_action) X(slist_append) X(slist_free_all)
/* clang-format on */

#define DECLARE(name) __typeof__(curl_##name) *(name);
static struct {
    EACH_CURL_FUNCTION(DECLARE)
} curl;

static enum q_err load_libcurl(struct q_failure *why)
{
#ifdef Q_STATIC
#define LINK(name) curl.name = curl_##name;
    (void)why;
    EACH_CURL_FUNCTION(LINK)
#else
#define FIND(name) is_loaded = is_loaded && (curl.name = dlsym(library, "curl_" #name)) != NULL;
    void *library = dlopen(LIBCURL, RTLD_NOW);
    bool is_loaded = library != NULL;

    EACH_CURL_FUNCTION(FIND)
    if (!is_loaded)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The setting etcd needs libcurl, which cannot be loaded (%s). Install libcurl, or "
                      "remove the setting",
                      dlerror());
#endif
    return Q_OK;
}

/* ---- requests ------------------------------------------------------------------------------------------ */

static size_t on_bytes(char *bytes, size_t size, size_t count, void *data)
{
    struct q_buf *answer = data;

    q_buf_append(answer, bytes, size * count);
    return answer->failed || answer->size > ANSWER_SIZE_MAX ? 0 : size * count;
}

static bool prepare(struct etcd_client *client, struct etcd_request *request, const json_t *body)
{
    const struct settings *settings = client->settings;
    bool is_login = request == &client->login;
    char url[SETTINGS_ETCD_URL_SIZE + 32];

    snprintf(url, sizeof(url), "%s/v3/%s", etcd_client_member(client),
             is_login ? "auth/authenticate" : "kv/txn");
    request->member = client->member;
    request->body = q_json_dumps(body, JSON_COMPACT);
    request->easy = curl.easy_init();
    if (!is_login && client->authorization != NULL)
        request->headers = curl.slist_append(NULL, json_string_value(client->authorization));
#define SET(option, value) (curl.easy_setopt(request->easy, CURLOPT_##option, value) == CURLE_OK)
    return request->body != NULL && request->easy != NULL && SET(URL, url) && SET(PROXY, "") &&
           SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) && SET(HTTPHEADER, request->headers) &&
           SET(POSTFIELDS, request->body) && SET(PRIVATE, request) && SET(ERRORBUFFER, request->error) &&
           SET(WRITEFUNCTION, on_bytes) && SET(WRITEDATA, &request->answer) && SET(NOSIGNAL, 1L) &&
           SET(TIMEOUT_MS, (long)(is_login ? LOGIN_TIMEOUT_MS : OWNER_REQUEST_TIMEOUT_MS)) &&
#if CURL_AT_LEAST_VERSION(7, 87, 0)
           SET(QUICK_EXIT, 1L) /* a timeout does not wait for the name service */ &&
#endif
           SET(SSLCERT, settings->etcd_cert_file) && SET(SSLKEY, settings->etcd_key_file) &&
           (settings->etcd_ca_file == NULL || (SET(CAINFO, settings->etcd_ca_file) && SET(CAPATH, NULL)));
#undef SET
}

static void release(struct etcd_client *client, struct etcd_request *request)
{
    if (request->easy != NULL) {
        curl.multi_remove_handle(client->multi, request->easy);
        curl.easy_cleanup(request->easy);
    }
    curl.slist_free_all(request->headers);
    free(request->body);
    q_buf_fini(&request->answer);
    *request = (struct etcd_request){0};
}

static bool start(struct etcd_client *client, struct etcd_request *request, const json_t *body,
                  etcd_answer_fn on_answer, void *data)
{
    request->on_answer = on_answer;
    request->data = data;
    if (prepare(client, request, body) && curl.multi_add_handle(client->multi, request->easy) == CURLM_OK)
        return true;
    release(client, request);
    return false;
}

static void on_login(void *data, const json_t *answer, const char *error)
{
    struct etcd_client *client = data;
    const char *token = json_string_value(json_object_get(answer, "token"));

    /* etcd 3.4 then refuses each request that has a token, and would accept it without. */
    if (strstr(error, AUTH_IS_DISABLED) != NULL) {
        json_decref(client->authorization);
        client->authorization = NULL;
        client->login_error[0] = '\0';
        return;
    }
    snprintf(client->login_error, sizeof(client->login_error), "%s", error);
    if (token == NULL || !printable_is_plain(token, strlen(token)))
        return;
    json_decref(client->authorization);
    client->authorization = json_sprintf("Authorization: %s", token);
}

static void log_in(struct etcd_client *client, uint64_t interval_ms)
{
    if (client->login.easy != NULL || clock_monotonic_ms() - client->login_ms < interval_ms)
        return;
    client->login_ms = clock_monotonic_ms();
    /* If the login cannot be started, the next refused request tries again. */
    (void)start(client, &client->login, client->credentials, on_login, client);
}

static void describe_failure(const struct etcd_client *client, const struct etcd_request *request,
                             CURLcode result, long status, const json_t *answer, char error[ERROR_SIZE])
{
    const char *member = client->settings->etcd_members[request->member];
    const char *message = json_string_value(json_object_get(answer, "message"));

    if (result != CURLE_OK)
        message = request->error[0] != '\0' ? request->error : curl.easy_strerror(result);
    else if (status == HTTP_NOT_FOUND)
        message =
            "there is no JSON gateway (HTTP status 404). Check the URL, and set enable-grpc-gateway: true "
            "in etcd's configuration file";
    if (message != NULL)
        snprintf(error, ERROR_SIZE, "%.80s: %.170s", member, message);
    else
        snprintf(error, ERROR_SIZE, "%.80s: unexpected answer with HTTP status %ld", member, status);
    printable_disarm(error, strlen(error), false);
}

static void finish(struct etcd_client *client, struct etcd_request *request, CURLcode result)
{
    json_t *answer = q_json_parse(q_buf_bytes(&request->answer), request->answer.size, 0, NULL);
    etcd_answer_fn on_answer = request->on_answer;
    void *data = request->data;
    char error[ERROR_SIZE] = "";
    long status = 0;

    curl.easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status);
    if (result != CURLE_OK || status != 200 || json_object_get(answer, "header") == NULL) {
        /* HTTP 400 means that our token is missing, or predates a change of users. 401 means it expired. */
        bool needs_login =
            client->credentials != NULL && request != &client->login && (status == 400 || status == 401);

        describe_failure(client, request, result, status, answer, error);
        if (needs_login && client->login_error[0] != '\0')
            memcpy(error, client->login_error, sizeof(error));
        if (needs_login)
            log_in(client, LOGIN_INTERVAL_MS);
        else if (request->member == client->member)
            client->member = (client->member + 1) % client->settings->etcd_member_count;
    } else if (client->authorization != NULL) {
        log_in(client, LOGIN_RENEWAL_MS);
    }
    release(client, request);
    on_answer(data, error[0] == '\0' ? answer : NULL, error);
    json_decref(answer);
}

bool etcd_client_send(struct etcd_client *client, enum etcd_lane lane, json_t *txn, etcd_answer_fn on_answer,
                      void *data)
{
    bool started = start(client, &client->lanes[lane], txn, on_answer, data);

    json_decref(txn);
    return started;
}

void etcd_client_cancel(struct etcd_client *client)
{
    for (size_t i = 0; i < ETCD_LANE_COUNT; i++)
        release(client, &client->lanes[i]);
}

void etcd_client_send_last(struct etcd_client *client, json_t *txn)
{
    struct etcd_request request = {0};

    etcd_client_cancel(client);
    if (prepare(client, &request, txn))
        (void)curl.easy_perform(request.easy);
    release(client, &request);
    json_decref(txn);
}

const char *etcd_client_member(const struct etcd_client *client)
{
    return client->settings->etcd_members[client->member];
}

/* ---- libcurl in the loop ------------------------------------------------------------------------------- */

static void advance(struct etcd_client *client, curl_socket_t fd)
{
    const CURLMsg *done;
    int count;

    curl.multi_socket_action(client->multi, fd, 0, &count);
    while ((done = curl.multi_info_read(client->multi, &count)) != NULL) {
        char *request = NULL;

        curl.easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &request);
        finish(client, (struct etcd_request *)request, done->data.result);
    }
}

static int32_t on_sockets(int32_t fd, int32_t revents, void *data)
{
    struct epoll_event events[EVENTS_PER_TURN];
    int count = epoll_wait(fd, events, EVENTS_PER_TURN, 0);

    (void)revents;
    for (int i = 0; i < count; i++)
        advance(data, events[i].data.fd);
    return 0;
}

static void on_timer(void *data)
{
    advance(data, CURL_SOCKET_TIMEOUT);
}

/* Updates the epoll set as libcurl asks. Errors are ignored: the socket's request then times out. */
static int watch_socket(CURL *easy, curl_socket_t fd, int what, void *data, void *socket_data)
{
    struct etcd_client *client = data;
    struct epoll_event event = {
        .events = (what & CURL_POLL_IN ? EPOLLIN : 0) | (what & CURL_POLL_OUT ? EPOLLOUT : 0), .data.fd = fd};

    (void)easy;
    (void)socket_data;
    if (what == CURL_POLL_REMOVE) {
        epoll_ctl(client->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    } else if (epoll_ctl(client->epoll_fd, EPOLL_CTL_MOD, fd, &event) != 0) {
        fcntl(fd, F_SETFD, FD_CLOEXEC); /* the enrolment program must not inherit it */
        epoll_ctl(client->epoll_fd, EPOLL_CTL_ADD, fd, &event);
    }
    return 0;
}

/* Sets the timer as libcurl asks. It rounds up, because libcurl does not rearm a timer that fired early. */
static int set_timer(CURLM *multi, long delay_ms, void *data)
{
    struct etcd_client *client = data;

    (void)multi;
    if (delay_ms < 0)
        loop_timer_set(&client->timer, LOOP_TIMER_NEVER);
    else if (delay_ms == 0)
        loop_timer_set(&client->timer, 0);
    else
        loop_timer_set(&client->timer, clock_monotonic_ms() + (uint64_t)delay_ms + 2);
    return 0;
}

/* ---- start and end ------------------------------------------------------------------------------------- */

static enum q_err check_files(const struct settings *settings, struct q_failure *why)
{
    const char *paths[] = {settings->etcd_ca_file, settings->etcd_cert_file, settings->etcd_key_file,
                           settings->etcd_password_file};

    for (size_t i = 0; i < ARRAY_COUNT(paths); i++)
        if (paths[i] != NULL && access(paths[i], R_OK) != 0)
            return q_fail(why, Q_ERR_ACCESS, "Cannot read %s, which is needed for etcd: %s", paths[i],
                          strerror(errno));
    return Q_OK;
}

static enum q_err read_credentials(struct etcd_client *client, struct q_failure *why)
{
    const char *path = client->settings->etcd_password_file;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct q_buf text = {0};

    if (fd >= 0 && file_read(fd, PASSWORD_SIZE_MAX, &text)) {
        const char *password = one_line_password((char *)text.data);

        client->credentials =
            json_pack("{s:s, s:s}", "name", client->settings->etcd_user, "password", password);
    }
    q_buf_fini(&text);
    if (client->credentials == NULL)
        return q_fail(why, Q_ERR_INVALID, "%s must contain the password of etcd_user as one line of UTF-8",
                      path);
    return Q_OK;
}

enum q_err etcd_client_new(qb_loop_t *loop, const struct settings *settings, struct etcd_client **out,
                           struct q_failure *why)
{
    struct etcd_client *client;
    enum q_err err;

    *out = NULL;
    if ((err = check_files(settings, why)) != Q_OK || (err = load_libcurl(why)) != Q_OK)
        return err;
    if (curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        return q_fail(why, Q_ERR_IO, "Cannot initialise libcurl");
    *out = client = malloc(sizeof(*client));
    if (client == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    *client = (struct etcd_client){.loop = loop, .settings = settings};
    client->multi = curl.multi_init();
    client->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (client->multi == NULL || client->epoll_fd < 0 ||
        loop_timer_open(&client->timer, loop, QB_LOOP_HIGH, on_timer, client) != Q_OK ||
        qb_loop_poll_add(loop, QB_LOOP_HIGH, client->epoll_fd, EPOLLIN, client, on_sockets) != 0)
        return q_fail(why, Q_ERR_IO, "Cannot create the client for etcd: %s", strerror(errno));
    curl.multi_setopt(client->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl.multi_setopt(client->multi, CURLMOPT_SOCKETDATA, client);
    curl.multi_setopt(client->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    curl.multi_setopt(client->multi, CURLMOPT_TIMERDATA, client);
    return settings->etcd_user != NULL ? read_credentials(client, why) : Q_OK;
}

void etcd_client_free(struct etcd_client *client)
{
    if (client == NULL)
        return;
    etcd_client_cancel(client);
    release(client, &client->login);
    curl.multi_cleanup(client->multi);
    loop_timer_close(&client->timer);
    if (client->epoll_fd >= 0) {
        qb_loop_poll_del(client->loop, client->epoll_fd);
        close(client->epoll_fd);
    }
    json_decref(client->credentials);
    json_decref(client->authorization);
    free(client);
}
