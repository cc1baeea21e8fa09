#!/usr/bin/env bash
# Runs the Node.js and Python checks against the three nodes of the demo cluster. See README.md in this directory.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
target=$here/target
mkdir -p "$target"
export PYTHONDONTWRITEBYTECODE=1

install_node_libraries() {
    [[ -z ${NODE_PATH:-} ]] || return 0
    mkdir -p "$target/node"
    cp "$here/node/package.json" "$target/node"
    npm install --prefix "$target/node" --ignore-scripts --no-audit --no-fund --loglevel=error
    export NODE_PATH=$target/node/node_modules
}

install_python_libraries() {
    [[ -z ${PYTHON:-} ]] || return 0
    if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 12))'; then
        echo "The Python checks need Python 3.12 or newer, but python3 is $(python3 --version)." >&2
        echo "Put a newer python3 on the PATH, or set PYTHON to an interpreter that has the libraries." >&2
        exit 2
    fi
    python3 -m venv "$target/python"
    PYTHON=$target/python/bin/python
    "$PYTHON" -m pip install --quiet --requirement "$here/python/requirements.txt"
}

start_demo() {
    local jar=${DEMO_JAR:-$here/../../samples/target/elastickv-demo.jar} log=$target/demo.log
    if [[ ! -f $jar ]]; then
        echo "$jar does not exist. Build it with: mvn package -DskipTests -pl samples -am" >&2
        exit 2
    fi
    : >"$log"
    java -Xmx512m -jar "$jar" --redis-port 0 >>"$log" 2>&1 &
    demo=$!
    trap 'kill "$demo" 2>/dev/null; wait "$demo" || true' EXIT
    local deadline=$((SECONDS + 120))
    until REDIS_ADDRESSES=$(sed -n 's/^ready redis=//p' "$log") && [[ -n $REDIS_ADDRESSES ]]; do
        if ! kill -0 "$demo" 2>/dev/null || ((SECONDS > deadline)); then
            echo "The demo cluster did not start. See $log." >&2
            exit 2
        fi
        sleep 0.2
    done
    export REDIS_ADDRESSES
}

if (($# == 0)); then
    set -- bullmq queue-cleanup socketio rate-limiter-flexible redlock keyv celery rq django-redis
fi
[[ -n ${REDIS_ADDRESSES:-} ]] || start_demo

status=0
for name; do
    if [[ -f $here/node/check-$name.js ]]; then
        install_node_libraries
        command=(node "$here/node/check-$name.js")
    elif [[ -f $here/python/check_${name//-/_}.py ]]; then
        install_python_libraries
        command=("$PYTHON" "$here/python/check_${name//-/_}.py")
    else
        echo "There is no check named $name. README.md lists the checks." >&2
        exit 2
    fi
    start=$SECONDS
    if timeout 600 "${command[@]}"; then
        echo "passed: $name ($((SECONDS - start)) s)"
    else
        echo "FAILED: $name"
        status=1
    fi
done
exit $status
