// Finds the user's units and containers among the processes of a container node, and distinguishes them from
// built-in services such as etcd and fleet. Does no I/O.
import { shellQuote } from '@corral/kit';
import type { UserProgram } from './reach.js';

/**
 * Matches a node's built-in services. The pattern must be valid in Perl too, because a cluster reset passes it
 * to Perl.
 */
export const stackServicePattern =
  /^(etcd2?|fleet|flanneld|locksmithd|update-engine|docker|containerd|dbus|sshd?|sshd-keygen|console-getty|ip6?tables-restore|(systemd|corral)-.*|(sshd|getty|user|user-cloudinit)@.*)\.service$/;

/** Matches files that are not a program's persistent data, such as logs, locks and devices. */
const transientFilePattern = /^\/(proc|sys|dev|run|var\/log)\/|\.(log|pid|lock)$| \(deleted\)$/;

export function isUserService(unit: string): boolean {
  return unit.endsWith('.service') && !stackServicePattern.test(unit);
}

/**
 * Returns a shell script that lists a node's processes, its containers and, if there are `disks`, the files
 * that are open for writing. The script is not in the node image, because it must run on the nodes of older
 * releases. It queries neither systemd nor Docker, which a slow disk can block. Files are matched to `disks`
 * by their device, because a container sees them under other paths.
 */
export function createProgramsScript(disks: readonly string[]): string {
  const processes = String.raw`cd /proc
grep -sHE '^(0:|[0-9]+:name=systemd):' [0-9]*/cgroup
grep -sH '^Uid:' [0-9]*/status
jq -r '"container \(.ID) \(.NetworkSettings.Networks.host != null) \(.Name)"' /var/lib/docker/containers/*/config.v2.json`;
  if (disks.length === 0) return processes;
  // `-perm -u+w` finds the files that are open for writing, because a link in /proc/PID/fd has the mode in
  // which its file was opened.
  return String.raw`${processes}
stat -c 'disk %d' ${disks.map(shellQuote).join(' ')}
grep -sl ' - ext4 /dev/loop' [0-9]*/mountinfo
find [0-9]*/fd -lname '/*' -perm -u+w -xtype f -printf 'file %p %l\n' -exec stat -Lc 'device %n %d' {} +`;
}

/** Parses the output of `createProgramsScript`. Returns undefined if the script did not run. */
export function parsePrograms(output: string): readonly UserProgram[] | undefined {
  const select = (pattern: RegExp): readonly (readonly [string, string])[] =>
    [...output.matchAll(pattern)].map(([, key = '', value = '']) => [key, value]);
  // Prefer a process's path in the `name=systemd` hierarchy, because with cgroup v1 only that path is certain
  // to name the unit. Ignore it if it is just `/`, which cgroup v2 may report for every process.
  const cgroups = new Map([
    ...select(/^(\d+)\/cgroup:0::(.*)$/gm),
    ...select(/^(\d+)\/cgroup:\d+:name=systemd:(\/.+)$/gm),
  ]);
  const root = cgroups.get('1')?.replace(/\/(init\.scope)?$/, '');
  if (root === undefined) return undefined;
  const uids = new Map(select(/^(\d+)\/status:Uid:\s+(\d+)/gm));
  const containerNames = new Map(select(/^container (\w+) \w+ \/(.*)$/gm));
  const onHostNetwork = new Map(select(/^container (\w+) true /gm));
  const diskDevices = new Map(select(/^disk (\d+)$/gm));
  const withDiskMount = new Map(select(/^(\d+)\/mountinfo$/gm));
  const devices = new Map(select(/^device (\S+) (\d+)$/gm));
  const files = select(/^file (\S+) (.*)$/gm).filter(([link]) => devices.has(link));

  const pidsByOwner = new Map<string, Set<string>>();
  for (const [pid, cgroup] of [...cgroups].toSorted(([a], [b]) => Number(a) - Number(b))) {
    const path = cgroup.slice(root.length);
    const owner = /[\da-f]{64}/.exec(path)?.[0] ?? path.split('/').find(isUserService);
    if (owner !== undefined) pidsByOwner.set(owner, (pidsByOwner.get(owner) ?? new Set()).add(pid));
  }
  return [...pidsByOwner].map(([owner, pids]) => {
    const openFiles = files.filter(([link]) => pids.has(link.slice(0, link.indexOf('/'))));
    const usesDisk = openFiles.some(([link]) => diskDevices.has(devices.get(link) ?? ''));
    const dataFile = openFiles.find(
      ([link, path]) => !/\/[12]$/.test(link) && !transientFilePattern.test(path),
    );
    const fileOutsideDisks = usesDisk ? undefined : dataFile?.[1];
    if (isUserService(owner)) return { name: owner, fileOutsideDisks };
    const [firstPid = ''] = pids;
    return {
      name: `container ${containerNames.get(owner) ?? owner.slice(0, 12)}`,
      isNonRootContainer: uids.get(firstPid) !== '0' && !onHostNetwork.has(owner),
      fileOutsideDisks,
      ...(diskDevices.size > 0 &&
        ![...pids].some((pid) => withDiskMount.has(pid)) && { mountsNoDisk: true }),
    };
  });
}
