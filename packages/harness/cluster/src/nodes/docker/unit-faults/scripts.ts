// The scripts that signal a unit and its containers on a container node. They are not in the image,
// because they must run on the nodes of older releases. They do not use `docker pause`, because with
// cgroup v1 a node with a frozen container cannot be killed.
import { pinNodeEngine } from '../exec/node-engine.js';

/**
 * `list_pids` takes parts of cgroup paths, one on each line. `$paused` has a file with those lines
 * for each stopped unit. Children continue first, because a parent such as sudo stops itself when it
 * sees a stopped child.
 */
const functions = String.raw`cd /proc
paused=/run/corral-paused-units
list_pids() {
  [ -z "$1" ] || grep -sHE '^(0:|[0-9]+:name=systemd):' [0-9]*/cgroup | sed 's|$|/|' | grep -F -e "$1" | cut -d/ -f1 | sort -nu
}
all_in_state() { states=$1; shift; ! ps -L -o state= -p "$*" | grep -q "[^$states]"; }
resume() { kill -CONT $(list_pids "$(cat "$paused/$1")" | tac) 2>/dev/null; rm -f "$paused/$1"; }`;

/**
 * Takes the unit, its invocation ID, its cgroup, and the IDs of its containers. Repeats until no
 * process has forked. A process in uninterruptible sleep (D) stops before it runs its own code again.
 */
export const pauseScript = String.raw`${functions}
unit=$1 invocation=$2 cgroup=$3
shift 3
paths=$([ -z "$cgroup" ] || printf ':%s/\n' "$cgroup"; printf '%s\n' "$@")
pids=$(list_pids "$paths")
if [ -z "$pids" ] || [ "$(systemctl show --value --property=InvocationID "$unit")" != "$invocation" ]; then
  echo 'the unit has just exited' >&2
  exit 1
fi
mkdir -p $paused && printf '%s\n' "$paths" >"$paused/$unit" || exit
until kill -STOP $pids 2>/dev/null; all_in_state TtDZX $pids && [ "$pids" = "$(list_pids "$paths")" ]; do
  pids=$(list_pids "$paths")
done`;

/**
 * Stops everything first, so that no process sees another one die. The unit's own processes die last,
 * because its restart would fail until Docker has released the container's name and ports.
 */
export const killScript = String.raw`${pauseScript}
${pinNodeEngine}
for id; do
  kill -KILL $(list_pids $id) 2>/dev/null
  timeout 5 sh -c 'while [ "$(docker inspect --format "$1" $0)" = true ]; do sleep 0.02; done' $id \
    '{{or (and .State.Running (not .State.Restarting)) .HostConfig.AutoRemove}}' 2>/dev/null
done
kill -KILL $pids 2>/dev/null
rm -f "$paused/$unit"
until all_in_state ZX $pids; do sleep 0.01; done`;

/** Takes the units that stay paused, and resumes all others. */
export const resumeOthersScript = `${functions}
for unit in $(ls $paused 2>/dev/null); do
  case " $* " in *" $unit "*) ;; *) resume "$unit" ;; esac
done`;
