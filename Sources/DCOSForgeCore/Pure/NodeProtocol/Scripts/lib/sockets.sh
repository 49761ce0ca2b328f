# shellcheck shell=bash
# Network access through Python, for a bash without /dev/tcp and /dev/udp. CoreOS and Flatcar build
# bash that way (coreos/bugs#599), and have only DC/OS's Python.

# bash_has_sockets: whether bash supports /dev/udp and /dev/tcp. Sends nothing, starts no process.
bash_has_sockets() { { true <>/dev/udp/127.0.0.1/9; } 2>/dev/null; }

# python_socket tcp|udp ADDRESS PORT SECONDS: sends standard input, if any, and prints the response.
# Fails with 1 on a network error, 124 without a connection, 142 without a response, and 69 if
# Python itself fails.
python_socket() {
  PATH=/opt/mesosphere/bin:$PATH python3 -BIS -c 'import os, signal, socket, sys
kind, host, port, seconds = sys.argv[1:]
signal.alarm(3 * int(seconds))
request, late = sys.stdin.buffer.read(), 124
def call(function, *arguments):
    try:
        return function(*arguments)
    except socket.timeout:
        sys.exit(late)
    except OSError as error:
        print(error.strerror, file=sys.stderr)
        sys.exit(7)
peer = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET,
    socket.SOCK_STREAM if kind == "tcp" else socket.SOCK_DGRAM)
peer.settimeout(int(seconds))
call(peer.connect, (host, int(port)))
late = 142
if request:
    call(peer.sendall, request)
    while os.write(1, call(peer.recv, 4096)) and kind == "tcp":
        pass' "$@"
  local status=$?
  case $status in
    0 | 124 | 142) return $status ;;
    7) return 1 ;;
  esac
  echo "bash has no sockets, and python3 failed with status $status" >&2
  return 69
}
