#!/bin/sh
# Builds an adapter and certifies it. Further arguments go to `portcullis certify`.
set -eu
cd "$(dirname "$0")/../../.." # settings.cfg names its dictionary from here.
q=docs/examples/quickfix
engine=${1:-}
[ $# = 0 ] || shift

case $engine in
java)
    mvn -q -f $q/java dependency:copy-dependencies
    javac -cp "$q/java/target/dependency/*" -d $q/java/target $q/java/Adapter.java
    portcullis certify "$@" -- java -cp "$q/java/target:$q/java/target/dependency/*" Adapter $q/settings.cfg
    ;;
cpp) # Needs Debian's libquickfix-dev.
    make -C $q/cpp
    portcullis certify "$@" -- $q/cpp/adapter $q/settings.cfg
    ;;
go) # Needs Go 1.23 or newer.
    go -C $q/go build
    portcullis certify "$@" -- $q/go/adapter $q/settings.cfg
    ;;
*)
    echo "usage: certify.sh java|cpp|go [OPTION]..." >&2
    exit 2
    ;;
esac
