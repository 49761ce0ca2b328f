"""The main() of mesos-master and mesos-agent, for the library in Apache's mesos.scheduler eggs.

The library holds both daemons without their entry points. This file constructs the objects that
Mesos's src/master/main.cpp and src/slave/main.cpp construct, by calling the exported C++ symbols.
It depends on the x86-64 C++ ABI and on the layout of a few types, so it accepts only BUILDS.

Flags come from MESOS_* variables, the address from LIBPROCESS_IP and LIBPROCESS_PORT.
"""

import ctypes
import mmap
import os
import signal
import struct
import sys

BUILDS = {  # GNU build ID: version
    "784927b4c174c473b3ab9bca7cd7dcb2b74268c4": "1.5.3",
    "8c7c80eeba815e20d449f678cff2f77528714c2b": "1.7.3",
    "2264a461acd5b4b417530bd054cebe5b0fa4f91e": "1.8.1",
    "e38b590edb481801b08681a5b4b8277e89d87e3a": "1.9.0",
    "1c79c914e05a68777f67a21159994705b26e635c": "1.10.0",
    "c70adfb7e15fd4f444f03fb2be7dbcf2ead8b0b0": "1.11.0",
}
BUILD_ID = slice(0x210, 0x224)  # in each of them the note follows the program headers
OBJECT_BYTES = 1 << 16  # the largest object, Slave, takes 9,376
INTERNAL = "5mesos8internal"
NULL = 0

libc = ctypes.CDLL(None)
libc.calloc.restype = libc.dlopen.restype = ctypes.c_void_p
libc.dlerror.restype = ctypes.c_char_p


def allocate(content: bytes = b"") -> int:
    """Zeroed memory that is never freed, because Mesos keeps references to its arguments."""
    address: int = libc.calloc(1, len(content) + OBJECT_BYTES)
    ctypes.memmove(address, content, len(content))
    return address


def word(address: int) -> int:
    return ctypes.c_uint64.from_address(address).value


def string(text: str) -> bytes:
    """std::string: data, length, capacity, padding."""
    data = text.encode()
    return struct.pack("4Q", allocate(data), len(data), len(data), 0)


def duration(seconds: float) -> bytes:
    return struct.pack("q", int(seconds * 1e9))


def some(value: bytes) -> int:
    """Option<T>: a tag (0 is present, 1 is absent), then the value."""
    return allocate(struct.pack("Q", 0) + value)


NONE = allocate(struct.pack("Q", 1))


def unwrap(result: int, message_offset: int = 24) -> int:
    """The pointer in a Try<T*>; exits with Mesos's message if it holds an error."""
    if ctypes.c_uint32.from_address(result).value:
        sys.exit(ctypes.string_at(word(result + message_offset)).decode())
    return word(result + 8)


def identify(path: str) -> str:
    """The Mesos version of a library; exits unless it is one of BUILDS."""
    with open(path, "rb") as file:
        build = file.read(BUILD_ID.stop)[BUILD_ID].hex()
    if build not in BUILDS:
        sys.exit(
            f"{path}: unsupported Mesos build; the launcher fits only the library in the x86-64 "
            f"eggs of mesos.scheduler {', '.join(BUILDS.values())}"
        )
    return BUILDS[build]


class Library:
    """Calls C++ functions by the start of their mangled names, whose ends differ by version."""

    def __init__(self, path: str) -> None:
        # ctypes would bind every symbol at once, and the stubs define only those that are needed.
        handle = libc.dlopen(path.encode(), os.RTLD_LAZY)
        if not handle:
            sys.exit(libc.dlerror().decode())
        self.exports = ctypes.CDLL(path, handle=handle)
        with open(path, "rb") as file:
            self.image = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
        (sections,) = struct.unpack_from("Q", self.image, 40)  # e_shoff
        start, size = struct.unpack_from("2Q", self.image, sections + 4 * 64 + 24)  # .dynstr
        self.names = start, start + size

    def find(self, prefix: str, containing: str = "") -> str:
        """The first such symbol, or the empty string."""
        position, end = self.names
        while position := self.image.find(b"\0" + prefix.encode(), position, end) + 1:
            name = self.image[position : self.image.find(b"\0", position)].decode()
            if containing in name:
                return name
        return ""

    def address(self, name: str) -> int:
        return ctypes.addressof(ctypes.c_char.in_dll(self.exports, name))

    def call(self, name: str, *arguments: int) -> None:
        """Every argument is one machine word; a reference is a pointer."""
        function = getattr(self.exports, name, None) or self.exports[self.find(name) or name]
        function(*map(ctypes.c_void_p, arguments))

    def new(self, name: str, *arguments: int) -> int:
        """Calls a constructor, or a function that returns an object: both take its memory first."""
        result = allocate()
        self.call(name, result, *arguments)
        return result

    def upcast(self, pointer: int, derived: str, base: str) -> int:
        """FlagsBase and ProcessBase are virtual bases, so their offset is known only to RTTI."""
        cell = allocate(struct.pack("Q", pointer))
        types = (self.address(f"_ZTIN{name}E") for name in (derived, base))
        self.call("_ZNK10__cxxabiv117__class_type_info11__do_upcastEPKS0_PPv", *types, cell)
        return word(cell)

    def spawn(self, kind: str, *arguments: int) -> int:
        """Constructs and starts a libprocess actor; returns its UPID."""
        actor = self.upcast(self.new(f"_ZN{kind}C1E", *arguments), kind, "7process11ProcessBase")
        return self.new("_ZN7process5spawnEPNS_11ProcessBaseEb", actor, False)


class Daemon:
    """What master and agent have in common."""

    def __init__(self, mesos: Library, namespace: str, name: str, zookeeper: str) -> None:
        self.mesos, self.name = mesos, name
        self.work_dir = os.environ["MESOS_WORK_DIR"]
        os.makedirs(self.work_dir, exist_ok=True)
        kind = f"{INTERNAL}{namespace}5Flags"
        self.flags = mesos.new(f"_ZN{kind}C1Ev")
        base = mesos.upcast(self.flags, kind, "5flags9FlagsBase")
        loaded = mesos.new("_ZN5flags9FlagsBase4loadERKNSt7", base, allocate(string("MESOS_")))
        unwrap(loaded, message_offset=40)
        mesos.call(f"_ZN{INTERNAL}7logging10initializeE", allocate(string("mesos")), True, NONE)
        # The name makes /state, /health and /api/v1 answer without a prefix.
        mesos.call("_ZN7process10initializeERK6Option", some(string(name)), NONE, NONE)
        mesos.spawn(f"{INTERNAL}14VersionProcess")
        self.zookeeper = zookeeper
        timeout = os.environ.get("MESOS_ZK_SESSION_TIMEOUT", "10secs")
        self.session = duration(float(timeout.removesuffix("secs")))
        self.detector = self.join_election("8detector14MasterDetector")
        self.files = mesos.new(f"_ZN{INTERNAL}5FilesC1E", NONE, NONE)

    def create(self, kind: str, *arguments: int) -> int:
        return unwrap(self.mesos.new(f"_ZN{kind}6createE", *arguments))

    def join_election(self, kind: str) -> int:
        url = some(string(self.zookeeper))
        return self.create(f"5mesos6master{kind}", url, NONE, some(self.session))


def start_master(mesos: Library) -> int:
    daemon = Daemon(mesos, "6master", "master", os.environ["MESOS_ZK"])
    drf = f"_ZN{INTERNAL}6master9allocator14MesosAllocatorINS2_28HierarchicalAllocatorProcess"
    drf += "INS2_9DRFSorterE"
    if constructor := mesos.find(drf, "EEEC1Ev"):  # from 1.9.0
        allocator = mesos.new(constructor)
    else:
        allocator = unwrap(mesos.new(mesos.find(drf, "EEE6createEv")))
    servers, _, znode = daemon.zookeeper.removeprefix("zk://").partition("/")
    log = mesos.new(
        mesos.find("_ZN5mesos3log3LogC1E", "zookeeper"),
        int(os.environ["MESOS_QUORUM"]),
        allocate(string(f"{daemon.work_dir}/replicated_log")),
        allocate(string(servers)),
        allocate(daemon.session),
        allocate(string(f"/{znode}/log_replicas")),
        NONE,  # authentication
        True,  # auto-initialize
        some(string("registrar/")),  # prefix of the metrics
    )
    storage = mesos.new("_ZN5mesos5state10LogStorageC1E", log, 0)
    # State's constructor is inline. The object is its vtable pointer and the storage.
    vtable = mesos.address("_ZTVN5mesos5state8protobuf5StateE") + 16
    state = allocate(struct.pack("2Q", vtable, storage))
    return mesos.spawn(
        f"{INTERNAL}6master6Master",
        allocator,
        mesos.new(f"_ZN{INTERNAL}6master9RegistrarC1E", daemon.flags, state, NONE),
        daemon.files,
        daemon.join_election("9contender15MasterContender"),
        daemon.detector,
        NONE,  # authorizer
        NONE,  # rate limiter for the removal of agents
        daemon.flags,
    )


def start_agent(mesos: Library) -> int:
    daemon = Daemon(mesos, "5slave", "slave(1)", os.environ["MESOS_MASTER"])
    slave, flags = f"{INTERNAL}5slave", daemon.flags
    collector = mesos.new(f"_ZN{slave}16GarbageCollectorC1E", allocate(string(daemon.work_dir)))
    # Parameters in their order, by type. A build takes those that its mangled name mentions.
    optional = {
        "GarbageCollector": collector,
        "SecretResolver": daemon.create("5mesos14SecretResolver", NONE),
        "VolumeGidManager": NULL,
        "PendingFutureTracker": NULL,
        "CSIServer": NULL,
    }
    signature = mesos.find(f"_ZN{slave}13Containerizer6createE")
    containerizer = daemon.create(
        f"{slave}13Containerizer",
        flags,
        False,  # local
        mesos.new(f"_ZN{slave}7FetcherC1ERKNS1_5FlagsE", flags),
        *(value for kind, value in optional.items() if kind in signature),
    )
    optional = {
        "SecretGenerator": NULL,
        "VolumeGidManager": NULL,
        "PendingFutureTracker": NULL,
        "CSIServer": allocate(),  # an empty Owned<>
        "Socket": NONE,
        "Authorizer": NONE,
    }
    signature = mesos.find(f"_ZN{slave}5SlaveC1E")
    return mesos.spawn(
        f"{slave}5Slave",
        allocate(string(daemon.name)),
        flags,
        daemon.detector,
        containerizer,
        daemon.files,
        collector,
        mesos.new(f"_ZN{slave}23TaskStatusUpdateManagerC1E", flags),
        daemon.create("5mesos5slave17ResourceEstimator", NONE),
        daemon.create("5mesos5slave13QoSController", NONE),
        *(value for kind, value in optional.items() if kind in signature),
    )


def main(role: str, path: str, *options: str) -> None:
    version = identify(path)
    if options == ("--version",):
        print(f"mesos {version}")
        return
    if options:
        sys.exit(f"unsupported option {options[0]}: set flags as MESOS_* variables")
    # The dynamic loader has read it. Child processes must not find the stubs.
    os.environ.pop("LD_LIBRARY_PATH", None)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    mesos = Library(path)
    actor = {"master": start_master, "agent": start_agent}[role](mesos)
    mesos.image.close()
    mesos.call("_ZN7process4waitERKNS_4UPIDERK8Duration", actor, allocate(duration(-1)))  # no limit
    os._exit(0)
