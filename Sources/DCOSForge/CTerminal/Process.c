#define _GNU_SOURCE
#include "CTerminal.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <sys/resource.h>
#include <unistd.h>

// The most to which the open file limit is raised. Child programs that close every possible
// descriptor are slow under a limit such as 2^30.
static const rlim_t most_files = 65536;

static struct rlimit usual_files;
static struct sigaction usual_pipe;

// Opens /dev/null on any of the descriptors 0, 1 and 2 that is closed. Otherwise, a file that the
// Swift runtime opens later would get that number, and receive the output. /dev/null is opened
// read-only, so that writes still fail.
__attribute__((constructor)) static void fill_streams(void) {
  int descriptor;
  do descriptor = open("/dev/null", O_RDONLY);
  while (descriptor >= 0 && descriptor <= STDERR_FILENO);
  if (descriptor >= 0) close(descriptor);
}

unsigned long ct_prepare(void) {
  struct sigaction ignore = {.sa_handler = SIG_IGN};
  sigaction(SIGPIPE, &ignore, &usual_pipe);
  if (getrlimit(RLIMIT_NOFILE, &usual_files) != 0) return most_files;
  struct rlimit raised = usual_files;
  rlim_t most = raised.rlim_max < most_files ? raised.rlim_max : most_files;
  if (raised.rlim_cur >= most) return raised.rlim_cur;
  raised.rlim_cur = most;
  return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? most : usual_files.rlim_cur;
}

void ct_restore(void) {
  sigaction(SIGPIPE, &usual_pipe, NULL);
  setrlimit(RLIMIT_NOFILE, &usual_files);
}

static int signal_pipe[2];
static void (*on_interrupt)(void);

static void note_signal(int number) {
  int saved = errno;
  char byte = (char)number;
  while (write(signal_pipe[1], &byte, 1) < 0 && errno == EINTR) continue;
  errno = saved;
}

// Calls the handler for each signal in the pipe. This thread unblocks all signals, because
// libdispatch's threads block them.
static void *deliver_signals(void *unused) {
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, NULL);
  char byte;
  for (ssize_t count; (count = read(signal_pipe[0], &byte, 1)) != 0;) {
    if (count == 1) on_interrupt();
  }
  return unused;
}

void ct_catch_interrupts(void (*handler)(void)) {
  pthread_t thread;
  on_interrupt = handler;
  if (pipe2(signal_pipe, O_CLOEXEC) != 0) return;
  if (pthread_create(&thread, NULL, deliver_signals, NULL) != 0) return;
  struct sigaction note = {.sa_handler = note_signal, .sa_flags = SA_RESTART}, hangup;
  sigaction(SIGINT, &note, NULL);
  sigaction(SIGTERM, &note, NULL);
  sigaction(SIGHUP, NULL, &hangup);
  if (hangup.sa_handler != SIG_IGN) sigaction(SIGHUP, &note, NULL);
}
