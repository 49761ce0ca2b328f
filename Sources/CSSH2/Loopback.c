#define _GNU_SOURCE
#include "CSSH2.h"
#include "Errors.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_in loopback(uint16_t port) {
  return (struct sockaddr_in){
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

int cssh2_listen(uint16_t port, cssh2_error *error) {
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
  if (fd < 0) return cssh2_system_error(error, errno);
  struct sockaddr_in own = loopback(port);
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
      setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
      bind(fd, (struct sockaddr *)&own, sizeof own) == 0 && listen(fd, SOMAXCONN) == 0)
    return fd;
  int number = errno;
  close(fd);
  return cssh2_system_error(error, number);
}

int cssh2_accept(int listener) { return accept4(listener, NULL, NULL, SOCK_CLOEXEC); }

int cssh2_claim_name(const char *name) {
  struct sockaddr_un own = {.sun_family = AF_UNIX};
  strncpy(own.sun_path + 1, name, sizeof own.sun_path - 2);
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0 || bind(fd, (struct sockaddr *)&own, sizeof own) == 0) return fd;
  close(fd);
  return -1;
}

// Asks the kernel for the one TCP socket with these addresses, as sock_diag(7) describes. Unlike
// /proc/net/tcp, that also finds an IPv6 socket with an IPv4 peer, and cannot miss an entry.
static int64_t owner(struct sockaddr_in own, struct sockaddr_in peer, int state) {
  struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
  } request = {
      {.nlmsg_len = sizeof request,
       .nlmsg_type = SOCK_DIAG_BY_FAMILY,
       .nlmsg_flags = NLM_F_REQUEST},
      {.sdiag_family = AF_INET,
       .sdiag_protocol = IPPROTO_TCP,
       .id = {.idiag_sport = own.sin_port,
              .idiag_dport = peer.sin_port,
              .idiag_src = {own.sin_addr.s_addr},
              .idiag_dst = {peer.sin_addr.s_addr},
              .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct {
    struct nlmsghdr header;
    struct inet_diag_msg body;
  } reply;
  int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (fd < 0) return -1;
  bool is_found = send(fd, &request, sizeof request, 0) == sizeof request &&
                  recv(fd, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply &&
                  reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
  close(fd);
  // A socket that its process has closed has no inode, and is reported as root's.
  if (!is_found || reply.body.idiag_state != state || reply.body.idiag_inode == 0) return -1;
  return reply.body.idiag_uid;
}

int64_t cssh2_listener_owner(uint16_t port) {
  return owner(loopback(port), (struct sockaddr_in){0}, TCP_LISTEN);
}

int64_t cssh2_peer_owner(int fd) {
  struct sockaddr_in own, peer;
  struct tcp_info info;
  socklen_t size = sizeof own, info_size = sizeof info;
  if (getsockname(fd, (struct sockaddr *)&own, &size) ||
      getpeername(fd, (struct sockaddr *)&peer, &size))
    return -1;
  int64_t uid = owner(peer, own, TCP_ESTABLISHED);
  // After a reset, what the peer sent can still be read, and its port may be another user's.
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &info_size)) return -1;
  return info.tcpi_state == TCP_ESTABLISHED ? uid : -1;
}
