// Inspects Docker and processes directly, so that a test for leaked resources does not rely on Corral
// to list them.
import { execFileSync } from 'node:child_process';
import { identifyProcess, isRunning, poll, systemClock } from '@corral/kit';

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

/** Returns the writable layer from the options of an overlay mount, or `undefined` for other mounts. */
export function parseUpperDir(mountOptions: string): string | undefined {
  return /\bupperdir=([^,\s]+)/.exec(mountOptions)?.[1];
}

/** Kills the daemon with SIGKILL, and waits until its last thread has exited, which closes its sockets. */
export async function killDaemon(dir: string): Promise<void> {
  const daemon = identifyProcess(findDaemonPid(dir) ?? NaN);
  process.kill(daemon.pid, 'SIGKILL');
  await poll(() => (isRunning(daemon) ? undefined : true), {
    clock: systemClock,
    what: 'the daemon to exit',
    timeoutMs: 10_000,
  });
}

/** `dir` is the cluster's state directory, or a CORRAL_HOME with only one cluster. */
export function findDaemonPid(dir: string): number | undefined {
  const line = execFileSync('ps', ['axww', '-o', 'pid=', '-o', 'args='], { maxBuffer: Infinity })
    .toString()
    .split('\n')
    .find((text) => text.includes('daemon/start.cjs') && text.includes(dir));
  return line === undefined ? undefined : parseInt(line, 10);
}
