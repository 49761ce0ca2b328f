// The least that an SSH client can cost: one thread, epoll, libssh2 and nothing else. It checks
// each host's key, logs in, runs `true` or sends a file as scp does, and hangs up.
//
// Usage: floor FOLDER ADDRESS HOSTS AT-ONCE [FILE TARGET]
// FOLDER holds `user` and `host`, Ed25519 keys in OpenSSH's form. The hosts are ADDRESS and those
// after it. Exit status 0 says that all is done on all of them.
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libssh2.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum step { CONNECT, HANDSHAKE, LOGIN, OPEN, START, SEND, END, READ, CLOSE, DONE };

struct host {
  int fd;
  enum step step;
  LIBSSH2_SESSION *session;
  LIBSSH2_CHANNEL *channel;
  size_t sent;
};

static unsigned char user_blob[51], host_blob[51];
static EVP_PKEY *user_key;
static const char *file, *target;
static size_t file_size;

static void fail(const char *what) {
  fprintf(stderr, "floor: %s\n", what);
  exit(1);
}

// Takes the public key's blob out of an unencrypted private key file; returns the seed.
static const unsigned char *read_key(const char *folder, const char *name, unsigned char *blob) {
  static unsigned char raw[1024];
  char path[4096], line[128], text[1024] = "";
  snprintf(path, sizeof path, "%s/%s", folder, name);
  FILE *in = fopen(path, "r");
  if (!in) fail(path);
  while (fgets(line, sizeof line, in))
    if (line[0] != '-') strncat(text, line, strcspn(line, "\n"));
  fclose(in);
  int count = EVP_DecodeBlock(raw, (unsigned char *)text, (int)strlen(text));
  const unsigned char length[] = {0, 0, 0, 64};  // of the private key: seed and public key
  const unsigned char *seed = memmem(raw, (size_t)count, length, 4);
  const unsigned char *public = memmem(raw, (size_t)count, "\0\0\0\013ssh-ed25519", 15);
  if (!seed || !public) fail("no Ed25519 key");
  memcpy(blob, public, 51);
  return seed + 4;
}

static int sign(LIBSSH2_SESSION *session, unsigned char **signature, size_t *count,
                const unsigned char *data, size_t data_count, void **abstract) {
  (void)session, (void)abstract;
  EVP_MD_CTX *context = EVP_MD_CTX_new();
  *signature = malloc(*count = 64);
  int good = EVP_DigestSignInit(context, NULL, NULL, NULL, user_key) == 1 &&
             EVP_DigestSign(context, *signature, count, data, data_count) == 1;
  EVP_MD_CTX_free(context);
  return good ? 0 : -1;
}

static void begin(struct host *host, uint32_t address, int epoll) {
  int on = 1;
  struct sockaddr_in peer = {.sin_family = AF_INET, .sin_port = htons(22)};
  peer.sin_addr.s_addr = htonl(address);
  host->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  setsockopt(host->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = host};
  if (connect(host->fd, (struct sockaddr *)&peer, sizeof peer) && errno != EINPROGRESS)
    fail("connect");
  epoll_ctl(epoll, EPOLL_CTL_ADD, host->fd, &event);
  host->session = libssh2_session_init();
  libssh2_session_set_blocking(host->session, 0);
  libssh2_session_method_pref(host->session, LIBSSH2_METHOD_HOSTKEY, "ssh-ed25519");
  libssh2_session_method_pref(host->session, LIBSSH2_METHOD_CRYPT_CS, "aes128-ctr");
  libssh2_session_method_pref(host->session, LIBSSH2_METHOD_CRYPT_SC, "aes128-ctr");
}

// Continues the host's current step. Returns 0 when it is done, or else an error code,
// which is LIBSSH2_ERROR_EAGAIN if it has to wait.
static int advance(struct host *host) {
  char buffer[32768];
  size_t count;
  int code, type, error = 0;
  socklen_t size = sizeof error;
  struct stat about = {.st_mode = 0644, .st_size = (off_t)file_size};
  switch (host->step) {
    case CONNECT:
      getsockopt(host->fd, SOL_SOCKET, SO_ERROR, &error, &size);
      return error;
    case HANDSHAKE:
      code = libssh2_session_handshake(host->session, host->fd);
      if (code) return code;
      const char *shown = libssh2_session_hostkey(host->session, &count, &type);
      return count == sizeof host_blob && !memcmp(shown, host_blob, count) ? 0 : 1;
    case LOGIN: {
      void *none = NULL;
      return libssh2_userauth_publickey(host->session, "root", user_blob, sizeof user_blob, sign,
                                        &none);
    }
    case OPEN:
      host->channel = file ? libssh2_scp_send64(host->session, target, 0644, about.st_size, 0, 0)
                           : libssh2_channel_open_session(host->session);
      return host->channel ? 0 : libssh2_session_last_errno(host->session);
    case START: return file ? 0 : libssh2_channel_exec(host->channel, "true");
    case SEND:
      while (host->sent < file_size) {
        code = (int)libssh2_channel_write(host->channel, file + host->sent, file_size - host->sent);
        if (code < 0) return code;
        host->sent += (size_t)code;
      }
      // scp waits for a NUL byte after the content.
      if (!file) return 0;
      code = (int)libssh2_channel_write(host->channel, "", 1);
      return code == 1 ? 0 : code;
    case END: return libssh2_channel_send_eof(host->channel);
    case READ:
      do code = (int)libssh2_channel_read(host->channel, buffer, sizeof buffer);
      while (code > 0);
      return code || libssh2_channel_eof(host->channel) ? code : LIBSSH2_ERROR_EAGAIN;
    case CLOSE:
      code = libssh2_channel_wait_closed(host->channel);
      return code ? code : libssh2_channel_get_exit_status(host->channel);
    case DONE: break;
  }
  return 0;
}

static int finish(struct host *host, int epoll) {
  int on = 1;
  while (host->step != DONE) {
    int code = advance(host);
    if (code == LIBSSH2_ERROR_EAGAIN) {
      setsockopt(host->fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
      return 0;
    }
    if (code) {
      fprintf(stderr, "floor: step %d ended with %d\n", host->step, code);
      exit(1);
    }
    host->step++;
  }
  libssh2_session_disconnect(host->session, "done");
  libssh2_session_free(host->session);
  epoll_ctl(epoll, EPOLL_CTL_DEL, host->fd, NULL);
  close(host->fd);
  return 1;
}

int main(int argc, char **argv) {
  if (argc != 5 && argc != 7) fail("usage: floor FOLDER ADDRESS HOSTS AT-ONCE [FILE TARGET]");
  uint32_t first = ntohl(inet_addr(argv[2]));
  int all = atoi(argv[3]), at_once = atoi(argv[4]), begun = 0, done = 0;
  read_key(argv[1], "host", host_blob);
  user_key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL,
                                          read_key(argv[1], "user", user_blob), 32);
  if (argc == 7) {
    struct stat about;
    int fd = open(argv[5], O_RDONLY);
    if (fd < 0 || fstat(fd, &about)) fail(argv[5]);
    file = mmap(NULL, file_size = (size_t)about.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    target = argv[6];
  }
  struct rlimit limit;
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  struct host *hosts = calloc((size_t)all, sizeof *hosts);
  int epoll = epoll_create1(0);
  libssh2_init(0);
  while (done < all) {
    while (begun < all && begun - done < at_once) {
      begin(&hosts[begun], first + (uint32_t)begun, epoll);
      begun++;
    }
    struct epoll_event events[64];
    int count = epoll_wait(epoll, events, 64, -1);
    for (int index = 0; index < count; index++) {
      struct host *host = events[index].data.ptr;
      if (host->step != CONNECT || events[index].events & EPOLLOUT) done += finish(host, epoll);
    }
  }
  return 0;
}
