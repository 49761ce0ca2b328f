#ifndef CTERMINAL_H
#define CTERMINAL_H

/// The columns of the terminal behind a file descriptor, or 0 when there is no terminal.
/// A shim because `ioctl` is variadic, which Swift does not import.
int ct_columns(int descriptor) __attribute__((warn_unused_result));

/// The rows of the terminal behind a file descriptor, or 0 when there is no terminal.
int ct_rows(int descriptor) __attribute__((warn_unused_result));

/// Lets a write to a closed pipe fail instead of ending the process, and raises the limit of open
/// files: each node has a connection. Returns that limit.
unsigned long ct_prepare(void) __attribute__((warn_unused_result));

/// Takes ``ct_prepare`` back, for a program that takes over.
void ct_restore(void);

/// Calls `handler` on a thread of its own for each SIGINT, SIGTERM and SIGHUP until the process
/// ends. SIGHUP stays ignored under nohup. Without a thread or a pipe, the signals end the process.
void ct_catch_interrupts(void (*handler)(void));

/// Hands every key of the terminal on standard input through, unseen and not echoed.
///
/// ``ct_cook`` takes it back, also when the process exits or dies of a signal that can be caught.
void ct_raw(void);

/// Takes ``ct_raw`` back, and throws away what was typed and not read.
void ct_cook(void);

/// The commit that the executable was built from; empty when the build did not say it.
const char *ct_commit(void);

#endif
