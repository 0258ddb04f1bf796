/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With epoll, libmicrohttpd keeps a connection marked as readable throughout its TLS handshake,
 * and so polls it without pause. A connection whose handshake waits for the client is therefore
 * suspended, and its socket is watched here instead.
 */
#include <sys/epoll.h>

#include "server/http/http_private.h"

enum {
    HANDSHAKE_EVENTS_MAX = 64,
};

static bool handshake_is_complete(gnutls_session_t session)
{
    char *description = gnutls_session_get_desc(session);
    bool complete = description != NULL;
    gnutls_free(description);
    return complete;
}

void http_handshakes_suspend(struct http_server *server)
{
    while (!list_empty(&server->handshakes)) {
        struct http_connection *connection =
            LIST_ENTRY(server->handshakes.next, struct http_connection, handshake);
        gnutls_session_t session = http_connection_session(connection);
        struct epoll_event event = {
            .events = gnutls_record_get_direction(session) == 0 ? EPOLLIN : EPOLLOUT,
            .data.ptr = connection};
        list_remove(&connection->handshake);
        if (!handshake_is_complete(session) &&
            epoll_ctl(server->handshake_fd, EPOLL_CTL_ADD, connection->fd, &event) == 0) {
            list_append(&server->suspended_handshakes, &connection->handshake);
            MHD_suspend_connection(connection->handle);
        }
    }
}

static void handshake_resume(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    (void)epoll_ctl(server->handshake_fd, EPOLL_CTL_DEL, connection->fd, NULL);
    list_remove(&connection->handshake);
    list_append(&server->handshakes, &connection->handshake);
    MHD_resume_connection(connection->handle);
}

void http_handshakes_resume_ready(struct http_server *server)
{
    struct epoll_event events[HANDSHAKE_EVENTS_MAX];
    if (list_empty(&server->suspended_handshakes)) {
        return;
    }
    int count = epoll_wait(server->handshake_fd, events, HANDSHAKE_EVENTS_MAX, 0);
    for (int i = 0; i < count; i++) {
        handshake_resume(events[i].data.ptr);
    }
}

void http_handshakes_resume_all(struct http_server *server)
{
    while (!list_empty(&server->suspended_handshakes)) {
        handshake_resume(LIST_ENTRY(server->suspended_handshakes.next,
                                    struct http_connection, handshake));
    }
}
