# Sourced by .ci/run. Installs the programs that the tests need, and finds out what the machine can do.

# The arguments are the parts that will run.
install_missing_tools() {
    local packages=()
    command -v redis-cli >/dev/null && command -v redis-benchmark >/dev/null || packages+=(redis-tools)
    command -v redis-server >/dev/null || packages+=(redis-server)
    command -v openssl >/dev/null || packages+=(openssl)
    command -v pgrep >/dev/null || packages+=(procps)
    command -v ip >/dev/null || packages+=(iproute2)
    command -v prlimit >/dev/null || packages+=(util-linux)
    command -v iptables >/dev/null || packages+=(iptables)
    command -v chromium >/dev/null || command -v google-chrome >/dev/null || packages+=(chromium fonts-dejavu-core)
    command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || packages+=(postgresql)
    if [[ $* == *extended* ]]; then
        # The core packages have the programs, but start no service.
        command -v mariadb-install-db >/dev/null || packages+=(mariadb-server-core)
        command -v my_print_defaults >/dev/null || packages+=(mariadb-client-core)
    fi
    if ((${#packages[@]} == 0)); then
        return
    fi
    local sudo=()
    ((EUID == 0)) || sudo=(sudo)
    say "installing ${packages[*]}"
    # Chromium needs many downloads, and a new machine may still be running its own package updates.
    local apt=(apt-get -q -o Acquire::Retries=5 -o DPkg::Lock::Timeout=300)
    "${sudo[@]}" "${apt[@]}" update
    "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive "${apt[@]}" install -y --no-install-recommends "${packages[@]}"
}

# Puts SeaweedFS, the S3 server of the tests, on the PATH. Debian has no package for it, so it comes from conda-forge.
install_seaweedfs() {
    command -v weed >/dev/null && return
    local version=4.18
    local prefix=${XDG_CACHE_HOME:-$HOME/.cache}/elastickv/seaweedfs-$version
    if [[ ! -x $prefix/bin/weed ]]; then
        if ! command -v micromamba >/dev/null; then
            say "the S3 test will fail without SeaweedFS $version or newer: put weed or micromamba on the PATH" >&2
            return
        fi
        say "installing SeaweedFS $version in $prefix"
        micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "seaweedfs=$version"
    fi
    PATH=$PATH:$prefix/bin
}

# Succeeds if this process can create network namespaces and filter packets in them. Some sandboxes forbid this even for
# root.
namespaces_work() {
    local name=ekv-probe-$$ ok=1
    ip netns add "$name" 2>/dev/null || return 1
    ip netns exec "$name" iptables -A INPUT -s 192.0.2.1 -j DROP -w 2>/dev/null || ok=0
    ip netns del "$name"
    ((ok))
}

# Creates a temporary directory in memory, and prints its path. Prints nothing if the machine has no room for the files,
# or if RocksDB and Netty could not load their native libraries from the directory.
create_memory_directory() {
    local needed_kib=$((8 << 20)) free_kib available_kib limit directory
    [[ -w /dev/shm && -r /proc/meminfo ]] && ! grep -qE '^\S+ /dev/shm .*noexec' /proc/mounts || return 0
    free_kib=$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')
    available_kib=$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)
    ((free_kib >= needed_kib && available_kib >= 2 * needed_kib)) || return 0
    # A container can have a lower limit than the machine.
    for limit in $(cat /sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes} 2>/dev/null); do
        [[ $limit == max ]] || ((limit >> 10 >= 2 * needed_kib)) || return 0
    done
    directory=$(mktemp -d /dev/shm/elastickv-ci.XXXXXX)
    chmod 1777 "$directory" # The database servers run as other users.
    echo "$directory"
}
