// The scripts that signal a unit and its containers on a container node. They are not in the image,
// because they must run on the nodes of older releases. They do not use `docker pause`, because with
// cgroup v1 a node with a frozen container cannot be killed.
import { pinNodeEngine } from '../exec/node-engine.js';

/**
 * The shell functions that the scripts below share. `list_pids` takes fragments of cgroup paths, one per
 * line, and prints the matching PIDs. The directory `$paused` has a file with these fragments for each paused
 * unit. `resume` continues child processes first, because a parent such as sudo stops itself when it sees a
 * stopped child.
 */
const functions = String.raw`cd /proc
paused=/run/corral-paused-units
list_pids() {
  [ -z "$1" ] || grep -sHE '^(0:|[0-9]+:name=systemd):' [0-9]*/cgroup | sed 's|$|/|' | grep -F -e "$1" | cut -d/ -f1 | sort -nu
}
all_in_state() { states=$1; shift; ! ps -L -o state= -p "$*" | grep -q "[^$states]"; }
resume() { kill -CONT $(list_pids "$(cat "$paused/$1")" | tac) 2>/dev/null; rm -f "$paused/$1"; }`;

/** The exit code of `pauseScript` and `killScript` if the unit has exited since it was listed. */
export const unitDownCode = 75;

/**
 * A script that sends SIGSTOP to all processes of a unit and of its containers. Its arguments are the unit's
 * name, invocation ID and cgroup, and the IDs of the containers. It repeats until all processes are stopped
 * and no new one has appeared. A process in uninterruptible sleep (D) counts as stopped, because it stops
 * before it runs its own code again.
 */
export const pauseScript = String.raw`${functions}
unit=$1 invocation=$2 cgroup=$3
shift 3
paths=$([ -z "$cgroup" ] || printf ':%s/\n' "$cgroup"; printf '%s\n' "$@")
pids=$(list_pids "$paths")
if [ -z "$pids" ] || [ "$(systemctl show --value --property=InvocationID "$unit")" != "$invocation" ]; then
  echo 'the unit has just exited' >&2
  exit ${unitDownCode}
fi
mkdir -p $paused && printf '%s\n' "$paths" >"$paused/$unit" || exit
until kill -STOP $pids 2>/dev/null; all_in_state TtDZX $pids && [ "$pids" = "$(list_pids "$paths")" ]; do
  pids=$(list_pids "$paths")
done`;

/**
 * A script that kills a unit and its containers, with the arguments of `pauseScript`. It pauses all their
 * processes first, so that none sees another die. The unit's own processes are killed last, because a restart
 * of the unit would fail until Docker has released the containers' names and ports.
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

/** A script that resumes all paused units, except for the units in its arguments. */
export const resumeOthersScript = `${functions}
for unit in $(ls $paused 2>/dev/null); do
  case " $* " in *" $unit "*) ;; *) resume "$unit" ;; esac
done`;
