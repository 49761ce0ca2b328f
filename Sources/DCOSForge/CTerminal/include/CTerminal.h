#ifndef CTERMINAL_H
#define CTERMINAL_H

/// The columns of the terminal behind a file descriptor, or 0 when there is no terminal.
/// A shim because `ioctl` is variadic, which Swift does not import.
int ct_columns(int descriptor) __attribute__((warn_unused_result));

/// The rows of the terminal behind a file descriptor, or 0 when there is no terminal.
int ct_rows(int descriptor) __attribute__((warn_unused_result));

/// Ignores SIGPIPE, so that a write to a closed pipe only fails, and raises the open file limit,
/// because each node needs a connection. Returns that limit.
unsigned long ct_prepare(void) __attribute__((warn_unused_result));

/// Undoes ``ct_prepare`` before another program, such as `ssh`, replaces this process.
void ct_restore(void);

/// Calls `handler` on its own thread for each SIGINT, SIGTERM and SIGHUP until the process ends.
/// SIGHUP stays ignored under nohup. If that thread or its pipe cannot be created, the signals end
/// the process.
void ct_catch_interrupts(void (*handler)(void));

/// Puts the terminal on standard input into raw mode, in which keys are neither interpreted nor
/// echoed. The mode ends with ``ct_cook``, at exit, or on a crash signal or SIGQUIT.
void ct_raw(void);

/// Undoes ``ct_raw``, and discards any unread input.
void ct_cook(void);

/// Returns the commit that the executable was built from, or an empty string if it is unknown.
const char *ct_commit(void);

#endif
