# Progress of long steps, on stderr. Sourced by ./kv and the scripts in this folder.

export KV_PROGRESS_BEGAN=${KV_PROGRESS_BEGAN:-$(date +%s)}

# progress MESSAGE: prints one line with the seconds since the outermost script started.
progress() { printf 'kv: [%3d s] %s\n' $(($(date +%s) - KV_PROGRESS_BEGAN)) "$1" >&2; }

# msbuild_step MESSAGE DOTNET-ARGUMENTS...: runs dotnet build, publish or pack, and prints a line for each finished project.
# The rest of the output is printed only if the command fails.
msbuild_step() {
  progress "$1"; shift
  command -v dotnet > /dev/null ||
    { echo "kv: dotnet is not on the PATH. Install the .NET 10 SDK (https://dot.net), and try again." >&2; return 1; }
  local log status=0 line; log=$(mktemp)
  # Profiling the compiler's own code for the JIT compiler costs more than it saves in one build.
  DOTNET_TieredPGO=0 dotnet "$@" -c Release -v minimal -nologo -tl:off 2>&1 | tee "$log" | while read -r line; do
    [[ $line != *' -> '*.dll ]] || progress "  ${line%% -> *}"
  done || status=$?
  [[ $status -eq 0 ]] || grep -vE ' -> .*\.dll$' "$log" >&2
  rm -f "$log"
  return $status
}
