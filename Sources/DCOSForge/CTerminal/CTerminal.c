#include "CTerminal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

int ct_columns(int descriptor) {
  struct winsize size;
  const char *type = getenv("TERM");
  // Report no width for a dumb terminal, because callers move the cursor whenever there is one.
  if (!isatty(descriptor) || (type && strcmp(type, "dumb") == 0)) return 0;
  if (ioctl(descriptor, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return 80;
  return size.ws_col;
}

int ct_rows(int descriptor) {
  struct winsize size;
  if (!isatty(descriptor)) return 0;
  if (ioctl(descriptor, TIOCGWINSZ, &size) != 0 || size.ws_row == 0) return 24;
  return size.ws_row;
}
