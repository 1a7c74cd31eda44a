// The sandbox (namespaces and root file system) of one node. It is created when the first program
// needs it, and destroyed when the node stops.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, readMountTable, tryOrUndefined } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import { isReplaced, tryStat } from '../../../model/mounts/mount-identity.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';
import { unitDeviceMounts } from './devices.js';
import { formatFstab } from '../../../model/state/mounts.js';
import { createNamespaces, hasFullIdRange, NamespacesDeniedError } from './namespaces.js';
import type { NamespaceProcess } from './namespaces.js';
import { prepareRoot, systemMounts } from './node-root.js';
import type { RootPlan } from './node-root.js';
import { prepareRejectionsMount, takeRejection } from './shim-rejections.js';

/**
 * The init script, which runs as the node's PID 1. It mounts the root file system and detaches the
 * host's. It then reaps orphans, changes the host name on request, and exits when the daemon does.
 * If Corral runs as root, it also forbids nested namespaces, in which a program could regain
 * dropped privileges.
 */
const initScript = `set -e
for tool in nsenter setpriv setsid; do
  command -v $tool >/dev/null || { echo "$tool: not found" >&2; exit 1; }
done
# A kernel that restricts namespaces fails here. Later failures are specific to this node.
mount -t proc proc /proc
umount /proc
echo given >&3
cd "$1"
fifo=inside/own/hostname
[ -p $fifo ] || mkfifo -m 600 $fifo
exec 5<"$(command -v hostname || echo /dev/null)"
rename() { /proc/self/fd/5 "$1" || busybox hostname "$1" || echo "$1" >/proc/sys/kernel/hostname; }
rename "$2" 2>/dev/null || :
mount --bind root root
if [ "$4" = binds ] || ! mount -t overlay overlay -o ro,lowerdir=inside/usr:root/usr:/usr root/usr 2>/dev/null; then
  mount --all --fstab inside/system
fi
mount --all --fstab inside/needed
mount --all --fstab inside/wanted 2>/dev/null || :
if [ "$3" = root ]; then echo 0 >/proc/sys/user/max_user_namespaces; fi
cd root
pivot_root . .
umount -l .
cd /
exec 4<&0
echo ready >&3
exec 3>&-
# Restart these two helpers if a unit kills them (kill -1). Only EOF on fd 4 stops the node.
until
  while :; do read -r name </run/corral/hostname && rename "$name"; done 2>/dev/null &
  renamer=$!
  cat <&4 >/dev/null &
  wait $!
do
  kill $renamer 2>/dev/null || :
done
`;

type NodeSandboxOptions = {
  readonly plan: () => RootPlan;
  /** Environment variables that mark the sandbox's processes, so that leftovers can be found. */
  readonly environment: Readonly<Record<string, string>>;
  /** Shared by all nodes of a daemon, because a kernel that denies namespaces to one node denies them to all. */
  readonly namespaceSupport: NamespaceSupport;
  /**
   * Set to false to use bind mounts instead of an overlay file system. By default, this fallback is
   * used only if the kernel rejects the overlay.
   */
  readonly overlays?: boolean | undefined;
};

/** Remembers why the host does not allow namespaces, once an attempt has failed. */
export class NamespaceSupport {
  deniedReason: string | undefined;
}

export class NodeSandbox {
  readonly #options: NodeSandboxOptions;
  #starting: Promise<NamespaceProcess | undefined> | undefined;
  #namespaces: NamespaceProcess | undefined;
  #setupProblem: string | undefined;

  constructor(options: NodeSandboxOptions) {
    this.#options = options;
  }

  get current(): NamespaceProcess | undefined {
    return this.#namespaces?.isAlive() === true ? this.#namespaces : undefined;
  }

  /** The reason why programs cannot run in the sandbox, if one is known. */
  get problem(): string | undefined {
    if (this.current !== undefined) return undefined;
    return this.#options.namespaceSupport.deniedReason ?? this.#setupProblem;
  }

  /** Creates the sandbox, unless it exists. If that fails, `problem` gives the reason. */
  async prepare(): Promise<void> {
    if (this.current !== undefined || this.#options.namespaceSupport.deniedReason !== undefined)
      return;
    this.#starting ??= this.#start().finally(() => {
      this.#starting = undefined;
    });
    await this.#starting;
  }

  /** If a shim rejected a call from this invocation of a unit, returns the reason and clears it. */
  takeRejection(invocationId: string): string | undefined {
    return takeRejection(this.#options.plan().nodeDir, invocationId);
  }

  /** Whether the host has replaced the mount's source since the sandbox was created. */
  isStale(mount: MountRule): boolean {
    const pid = this.current?.pid;
    if (pid === undefined) return false;
    const mounted = tryOrUndefined(() => tryStat(resolveInRoot(`/proc/${pid}/root`, mount.path)));
    const source = tryStat(mount.source);
    return mounted !== undefined && source !== undefined && isReplaced(mounted, source);
  }

  /** Kills all processes in the sandbox. A new sandbox is created when the next program needs one. */
  async destroy(): Promise<void> {
    const namespaces = this.#namespaces ?? (await this.#starting);
    this.#namespaces = undefined;
    namespaces?.kill();
    await namespaces?.exited;
  }

  async #start(): Promise<NamespaceProcess | undefined> {
    const { plan, environment, namespaceSupport, overlays = true } = this.#options;
    const rootPlan = plan();
    try {
      const rootMounts = prepareRoot(rootPlan);
      const devices = unitDeviceMounts(rootPlan.nodeDir, hasFullIdRange());
      const mountTable = readMountTable();
      const sandboxDir = join(rootPlan.nodeDir, 'inside');
      const fstabs = {
        system: systemMounts(rootPlan.nodeDir),
        needed: [
          ...devices.required,
          ...rootMounts.required,
          prepareRejectionsMount(rootPlan.nodeDir),
        ],
        wanted: [...devices.optional, ...rootMounts.optional],
      };
      for (const [name, mounts] of Object.entries(fstabs)) {
        writeFileSync(join(sandboxDir, name), formatFstab(mounts, mountTable));
      }
      const initFile = join(sandboxDir, 'init');
      writeFileSync(initFile, initScript);
      this.#namespaces = await createNamespaces({
        kind: 'unit',
        script: initFile,
        args: [
          rootPlan.nodeDir,
          rootPlan.hostname,
          hasFullIdRange() ? 'root' : 'user',
          overlays ? 'overlay' : 'binds',
        ],
        environment,
      });
      this.#setupProblem = undefined;
      return this.#namespaces;
    } catch (error) {
      if (error instanceof NamespacesDeniedError) namespaceSupport.deniedReason = error.message;
      else
        this.#setupProblem = `cannot create the root file system of this node (${errorMessage(error)})`;
      return undefined;
    }
  }
}
