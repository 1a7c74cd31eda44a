// Inspects Docker and /proc directly, so that a test for leaked resources does not rely on Corral
// to list them.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { poll, systemClock } from '@corral/kit';

/**
 * Returns one string of IDs for each resource type (container, network, volume) that has resources
 * labeled with this CORRAL_HOME.
 */
export function listDockerResources(home: string): string[] {
  const filter = ['--filter', `label=io.corral.home=${home}`];
  return [
    ['ps', '-aq'],
    ['network', 'ls', '-q'],
    ['volume', 'ls', '-q'],
  ]
    .map((args) => docker(...args, ...filter))
    .filter((text) => text !== '');
}

export function docker(...args: readonly string[]): string {
  return execFileSync('docker', args).toString().trim();
}

/**
 * Kills the daemon with SIGKILL, and waits until its process and its sockets (including the control
 * socket) are gone.
 */
export async function killDaemon(home: string): Promise<void> {
  const pid = findDaemonPid(home) ?? NaN;
  const inodes = listSocketInodes(pid);
  process.kill(pid, 'SIGKILL');
  // A killed process disappears from the process list slightly before its sockets are closed.
  const hasOpenSocket = (): boolean => {
    const unixSockets = readFileSync('/proc/net/unix', 'utf8');
    return inodes.some((inode) => unixSockets.includes(` ${inode} `));
  };
  await poll(
    () => Promise.resolve(findDaemonPid(home) !== undefined || hasOpenSocket() ? undefined : true),
    {
      clock: systemClock,
      what: 'the daemon to exit',
      timeoutMs: 10_000,
    },
  );
}

function listSocketInodes(pid: number): readonly string[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    const [, inode] = /^socket:\[(\d+)\]$/.exec(tryReadLink(`/proc/${pid}/fd/${fd}`)) ?? [];
    return inode === undefined ? [] : [inode];
  });
}

/** Returns '' if the link no longer exists. */
function tryReadLink(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

export function findDaemonPid(home: string): number | undefined {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const daemonPid = pids.find((pid) => {
    try {
      const commandLine = readFileSync(`/proc/${pid}/cmdline`, 'latin1');
      // `keeper-main` is part of the file name of the daemon's entry point.
      return commandLine.includes('keeper-main') && commandLine.includes(home);
    } catch {
      return false;
    }
  });
  return daemonPid === undefined ? undefined : Number(daemonPid);
}
