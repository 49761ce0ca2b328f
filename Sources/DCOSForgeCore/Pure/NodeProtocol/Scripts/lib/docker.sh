# shellcheck shell=bash
# Docker's daemon, asked by Perl: that starts in a quarter of curl's time and a tenth of docker's.

# ask_docker PATH SECONDS: becomes a process that prints the last line of the daemon's answer. The
# numbers are AF_UNIX and SOCK_STREAM.
# shellcheck disable=SC2016
ask_docker() {
  exec perl -e '$SIG{ALRM} = sub { $! = 124; die "timed out\n" }; alarm pop;
    socket(S, 1, 1, 0) && connect(S, pack("S Z*", 1, "/var/run/docker.sock")) or die "$!\n";
    syswrite S, "GET @ARGV HTTP/1.0\r\n\r\n"; print((<S>)[-1])' "$1" "$2"
}
