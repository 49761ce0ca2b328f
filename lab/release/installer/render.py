"""Writes genconf/serve: the installer script, the bootstrap archive and the packages."""

import hashlib
import json
import os
import shlex
import shutil
import uuid

import archive
import mesos_flags
import release
import yaml

ARTIFACTS = "/artifacts"
HERE = os.path.dirname(os.path.abspath(__file__))


def sha1(text):
    return hashlib.sha1(text.encode()).hexdigest()


def artifact(name):
    """A short text that the build left in the image."""
    with open(f"{ARTIFACTS}/{name}", encoding="ascii") as file:
        return file.read()


def write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="ascii") as file:
        file.write(text)
    os.chmod(path, mode)


def as_json(value):
    """As DC/OS writes its JSON: without a blank behind colons, without a last line end."""
    return json.dumps(value, indent=2, sort_keys=True, separators=(",", ":"))


def write_package(path, files):
    """A package of {name: (text, mode)}."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(archive.tar_xz({name: (text.encode(), mode)
                                   for name, (text, mode) in files.items()}))


def script(parameters, name, default_path="", default=""):
    """The text of a detect script: NAME_contents, which is YAML, or the file NAME_filename."""
    if f"{name}_contents" in parameters:
        return yaml.safe_load(parameters[f"{name}_contents"]) or ""
    path = parameters.get(f"{name}_filename", default_path)
    if not path:
        return default
    with open(path, encoding="utf-8") as file:
        return file.read()


def user_config(parameters, hidden=()):
    """As user_arguments_to_yaml in DC/OS's gen/__init__.py: quoted keys, and block scalars."""
    shown = {name: "**HIDDEN**" if name in hidden else value for name, value in parameters.items()}
    return yaml.dump(shown, default_style="|", default_flow_style=False, indent=2)


def expanded(parameters, version):
    """Every value the generated files hold, with the defaults this release would put in."""
    ip_detect = script(parameters, "ip_detect", "genconf/ip-detect")
    scripts = {
        "ip_detect_contents": ip_detect,
        "ip_detect_public_contents": script(parameters, "ip_detect_public", default=ip_detect),
    }
    if version[:2] >= (1, 12):
        scripts["ip6_detect_contents"] = script(parameters, "ip6_detect")
    defaults = {
        "bootstrap_tmp_dir": "tmp", "check_time": "true", "oauth_enabled": "true",
        "mesos_agent_work_dir": "/var/lib/mesos/slave", "resolvers": '["8.8.8.8", "8.8.4.4"]',
        "dcos_version": release.text(version), "master_list": "[]", "dns_search": "",
    }
    build = {
        "bootstrap_id": os.environ["BOOTSTRAP_ID"],
        "dcos_image_commit": os.environ["DCOS_IMAGE_COMMIT"],
        "package_ids": json.dumps(
            json.loads(artifact("complete/complete.latest.json"))["packages"]),
    }
    scripts = {name: yaml.dump(text) for name, text in scripts.items()}
    return defaults | parameters | scripts | build


def node_settings(values, version):
    """What the stand-in programs on a node read: etc/standin.json."""
    masters = sorted(json.loads(values["master_list"]))
    return {
        "version": release.text(version),
        "cluster_name": values["cluster_name"],
        "masters": masters,
        "resolvers": json.loads(values["resolvers"]),
        "search": values["dns_search"],
        "check_time": values["check_time"] == "true",
        "auth": values.get("adminrouter_auth_enabled", values["oauth_enabled"]) == "true",
        "quorum": release.quorum_rule(version),
        "components": release.components(version),
    }


def switches(values: dict[str, str], version: tuple[int, int, int]) -> list[str]:
    """The empty files in etc/ without which systemd skips a unit."""
    collects = "true" if version[:2] >= (2, 2) else "false"
    is_disabled = version >= (2, 1, 2) and values.get("calico_enabled") == "false"
    calico = version[:2] >= (2, 1) and not is_disabled
    table = {
        "docker_gc_enabled": values.get("enable_docker_gc", collects) == "true",
        "calico/calico_enabled": calico,
        "calico/bird_enabled": calico and values.get("calico_vxlan_enabled") == "false",
    }
    return [name for name, is_on in table.items() if is_on]


def exhibitor_environment(values: dict[str, str]) -> str:
    """etc/exhibitor, with the names of dcos/dcos, gen/dcos-config.yaml."""
    backend = values["exhibitor_storage_backend"]
    name = {"zookeeper": "ZK", "shared_filesystem": "SHARED_FS"}.get(backend, backend.upper())
    return f"EXHIBITOR_BACKEND={name}\n"


def write_config_package(serve, parameters, values, version, digest):
    """dcos-config: the parameters, detect_ip and what the programs of a node read."""
    name = f"dcos-config--setup_{digest}"
    settings = node_settings(values, version)
    environment = {"MESOS_IP_DISCOVERY_COMMAND": "/opt/mesosphere/bin/detect_ip",
                   "PROVIDER": "onprem"}
    public = {key: value for key, value in values.items()
              if key not in release.secret_parameters(version)}
    files = {
        "bin/detect_ip": (script(values, "ip_detect"), 0o755),
        "bin/detect_ip_public": (script(values, "ip_detect_public"), 0o755),
        "etc/standin.json": (as_json(settings), 0o644),
        "etc/gate.env": (gate_environment(settings), 0o644),
        "etc/exhibitor": (exhibitor_environment(values), 0o644),
        "etc/expanded.config.json": (as_json(public), 0o644),
        "etc/expanded.config.full.json": (as_json(values), 0o600),
        "etc/user.config.full.yaml": (user_config(parameters), 0o600),
        "etc/user.config.yaml": (user_config(parameters, release.secret_parameters(version)),
                                 0o644),
        "pkginfo.json": (as_json({"environment": environment}), 0o644),
    }
    if version[:2] >= (1, 12):
        files["bin/detect_ip6"] = (script(values, "ip6_detect"), 0o755)
    files |= {f"etc/{name}": ("", 0o644) for name in switches(values, version)}
    if password := values.get("exhibitor_admin_password"):  # dcos/dcos, gen/dcos-config.yaml
        files["etc/exhibitor_realm"] = (f"admin: {password},admin\n", 0o644)
    if values["master_discovery"] == "static":
        files["etc/master_list"] = (values["master_list"] + "\n", 0o644)
    files |= {f"etc/{name}": (text, 0o644)
              for name, text in mesos_flags.files(values, settings["masters"]).items()}
    checks = {"poststart": release.poststart_checks(version, settings["check_time"])}
    runner = "diagnostics-runner" if version[:2] == (1, 11) else "check"
    files[f"etc/dcos-{runner}-config.json"] = (as_json({"node_checks": checks}), 0o644)
    write_package(f"{serve}/packages/dcos-config/{name}.tar.xz", files)
    return name


def gate_environment(settings):
    """The same for what is a shell script, to start quickly."""
    resolvers = [item.removesuffix(":53") for item in settings["resolvers"]]
    upstream = [item for item in resolvers if ":" not in item]  # resolv.conf knows no ports
    return (f"quorum={settings['quorum']}\nmasters=({' '.join(settings['masters'])})\n"
            f"upstream=({' '.join(upstream)})\nsearch={shlex.quote(settings['search'])}\n")


def write_metadata_package(serve, values, version, digest):
    name = f"dcos-metadata--setup_{digest}"
    about = {"version": release.text(version), "dcos-image-commit": values["dcos_image_commit"],
             "bootstrap-id": values["bootstrap_id"], "dcos-variant": "open"}
    environment = {"DCOS_VERSION": about["version"],
                   "DCOS_IMAGE_COMMIT": about["dcos-image-commit"],
                   "DCOS_VARIANT": about["dcos-variant"]}
    write_package(f"{serve}/packages/dcos-metadata/{name}.tar.xz", {
        "etc/dcos-version.json": (json.dumps(about, indent=2) + "\n", 0o644),
        "pkginfo.json": (as_json({"environment": environment}), 0o644),
    })
    return name


def install_script(values, version, package_list, bootstrap):
    """dcos_install.sh with this cluster's URL and this release's checks."""
    def port_words(role):
        return " ".join(f'"{port} {name}"' for port, name in release.ports(version, role))

    return filled("dcos_install.sh.in", {
        "VERSION": release.text(version),
        "PREFLIGHT": "\n".join(f"  {name}" for name in release.preflight_checks(version)),
        "MASTER_PORTS": port_words(release.MASTER),
        "AGENT_PORTS": port_words(release.AGENT),
        "AGENT_WORK_DIR": values["mesos_agent_work_dir"],
        "REFUSE_BOTH": str(int(release.has_ssh_installer(version))),
        "BOOTSTRAP_URL": values["bootstrap_url"],
        "PACKAGE_LIST": package_list,
        "BOOTSTRAP_ID": bootstrap,
        "TMP": values["bootstrap_tmp_dir"].strip("/"),
    })


def filled(template, marks):
    """A template with a value for each of its marks."""
    with open(f"{HERE}/{template}", encoding="ascii") as file:
        text = file.read()
    for mark, value in marks.items():
        text = text.replace(f"@{mark}@", value)
    return text


def copy_artifacts(serve, bootstrap, package_ids):
    """The bootstrap archive and every component's package; what is there already stays."""
    names = [f"bootstrap/{bootstrap}.bootstrap.tar.xz", f"bootstrap/{bootstrap}.active.json"]
    names += [f"packages/{name.partition('--')[0]}/{name}.tar.xz" for name in package_ids]
    for name in names:
        target = f"{serve}/{name}"
        if not os.path.exists(target):
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copyfile(f"{ARTIFACTS}/{name}", target)


def write_tree(parameters, version, root):
    """All files of genconf/serve and genconf/cluster_packages.json, from accepted parameters. What
    an earlier run left stays. Gives the ids of the packages of a node."""
    print("Generating Bash configuration files for DC/OS", flush=True)
    serve = f"{root}/serve"
    values = expanded(parameters, version)
    bootstrap, components = values["bootstrap_id"], json.loads(values["package_ids"])
    if "\n" in values["bootstrap_url"] or "\n" in values["cluster_name"]:
        raise ValueError("cannot render a value with a line end")
    digest = sha1(as_json(values | {"user": parameters}))
    made = [write_config_package(serve, parameters, values, version, digest),
            write_metadata_package(serve, values, version, digest)]
    copy_artifacts(serve, bootstrap, components)
    packages = sorted(components + made)
    package_list = sha1(json.dumps(packages))
    info = {}
    for package in packages:
        name = package.partition("--")[0]
        info[name] = {"filename": f"packages/{name}/{package}.tar.xz", "id": package}
        if package in made:
            print(f"Package filename: {info[name]['filename']}", flush=True)
    write(f"{serve}/package_lists/{package_list}.package_list.json", json.dumps(packages))
    write(f"{serve}/cluster-package-list.latest", package_list)
    write(f"{serve}/cluster-package-info.json", as_json(info))
    write(f"{root}/cluster_packages.json", as_json(info))
    write(f"{serve}/bootstrap.latest", bootstrap)
    write(f"{serve}/dcos_install.sh", install_script(values, version, package_list, bootstrap))
    return packages


def write_upgrade_script(parameters, version, root, installed, packages):
    """upgrade/<new id>/dcos_node_upgrade.sh; its path in serve. Nothing looks at what `installed`
    is."""
    path = f"upgrade/{uuid.uuid4().hex}/dcos_node_upgrade.sh"
    write(f"{root}/serve/{path}", filled("dcos_node_upgrade.sh.in", {
        "INSTALLED": shlex.quote(installed),
        "VERSION": release.text(version),
        "ARGUMENTS": "flags" if version[:2] <= (1, 12) else "options",
        "CHECKS": "real" if version[:2] == (1, 11) else "empty",
        "NO_BLOCK": "--no-block " if version[:2] <= (2, 1) else "",
        "BOOTSTRAP_URL": parameters["bootstrap_url"],
        "PACKAGES": " ".join(packages),
    }))
    return path
