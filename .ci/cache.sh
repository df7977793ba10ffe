# Where .ci/setup puts what it fetches.

readonly cache=${XDG_CACHE_HOME:-$HOME/.cache}/kafka-dissect-tests
readonly node_versions=(20 22 24 26)
readonly quick_node=24 # runs the longest steps: see quick_start in .ci/run
readonly spark_version=4.0.1
readonly spark=$cache/pyspark-$spark_version

# node_folder VERSION: prints the folder that holds that major version's `node`, or fails.
node_folder() {
  if is_own_node "$1"; then dirname "$(type -P node)"; else compgen -G "$cache/nodes/$1/node_modules/node-*/bin"; fi
}

is_own_node() { [[ $(node --version) == "v$1".* ]]; }
