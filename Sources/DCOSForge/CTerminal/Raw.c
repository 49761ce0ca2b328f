#include "CTerminal.h"

#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

static struct termios usual;
static volatile sig_atomic_t is_raw;

void ct_cook(void) {
  if (!is_raw) return;
  is_raw = 0;
  // Discard unread input, so that the terminal's replies to a VM's queries do not reach the shell.
  tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual);
}

// Restores the terminal and raises the signal again. SA_RESETHAND has restored its default action.
static void cook_and_end(int number) {
  ct_cook();
  raise(number);
}

void ct_raw(void) {
  static const int ends[] = {SIGQUIT, SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS};
  if (is_raw || tcgetattr(STDIN_FILENO, &usual) != 0) return;
  atexit(ct_cook);
  struct sigaction action = {.sa_handler = cook_and_end, .sa_flags = (int)SA_RESETHAND};
  for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) sigaction(ends[i], &action, NULL);
  struct termios raw = usual;
  cfmakeraw(&raw);
  is_raw = 1;
  tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
}
