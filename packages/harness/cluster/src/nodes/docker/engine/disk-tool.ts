// Runs the disk tool (the `disks` script in docker/node) on a node, even if the node is paused.
import type Docker from 'dockerode';
import { createContainer } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { collectOutput, execInContainer } from '../exec/exec.js';
import type { ExecResult } from '../exec/exec.js';
import { clusterLabels } from './labels.js';
import type { ClusterKey } from './labels.js';
import { removeContainer } from './removal.js';

/**
 * The mount point of the volume that holds the backing files of a node's disks. It is below /usr, from which
 * an upgrade copies nothing.
 */
export const diskFilesDir = '/usr/lib/corral/disk-files';
/**
 * The device cgroup rules that allow access to loop devices and /dev/loop-control. They cover all loop
 * devices, because a device's number is not known until it is attached.
 */
export const loopDeviceRules = ['b 7:* rwm', 'c 10:237 rwm'];

export type DiskCommand = 'apply' | 'lift' | 'power-off' | 'match' | 'corrupt' | 'written';

const timeoutMs = 45_000;
/**
 * A command prefix that keeps a node from sending anything when its programs die, such as the FIN of each of
 * their connections. It stops the programs first. Otherwise they would see network errors, and have time to
 * sync what they have acknowledged.
 */
const silenceWrapper = ['sh', '-c', 'kill -STOP -1; ip link set dev eth0 down && exec "$@"', 'sh'];

/**
 * Runs a command of the disk tool. Returns its output, or an empty string if the node is down. If the command
 * fails, throws an error with the tool's message.
 */
export async function runDiskTool(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
  command: DiskCommand,
  operands: readonly string[] = [],
): Promise<string> {
  if (!node.State.Running || node.State.Restarting) return '';
  const args = ['/usr/lib/corral/disks', command, ...operands];
  // Only `apply` and the queries use the `leaf` wrapper. The other commands may run while PID 1 is stopped, and
  // the wrapper would then wait for PID 1.
  const wrapper = ['apply', 'match', 'written'].includes(command) ? ['/usr/lib/corral/leaf'] : [];
  const silence = command === 'power-off' ? silenceWrapper : [];
  const { code, stdout, stderr } = await runOnNode(
    engine,
    key,
    node,
    [...silence, ...args],
    wrapper,
  );
  if (code === 0) return stdout.replace(/\n$/, '');
  throw new Error(`${stdout}${stderr}`.trim() || `disks ${command} exited with ${code}`);
}

/** Does for a node without disks what `power-off` does first. The node must be killed afterward. */
export async function silenceNode(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
): Promise<void> {
  const { code, stdout, stderr } = await runOnNode(engine, key, node, [...silenceWrapper, 'true']);
  if (code !== 0) throw new Error(`${stdout}${stderr}`.trim() || `ip exited with ${code}`);
}

/** `execWrapper` precedes the command unless the node is paused, in which case a sidecar runs the command. */
function runOnNode(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
  args: readonly string[],
  execWrapper: readonly string[] = [],
): Promise<ExecResult> {
  if (!node.State.Paused) {
    const signal = AbortSignal.timeout(timeoutMs);
    return execInContainer(engine, node.Id, [...execWrapper, ...args], undefined, signal);
  }
  const enter = ['nsenter', '--target=1', '--mount', '--net', '--cgroup'];
  const config = { PidMode: `container:${node.Id}`, DeviceCgroupRules: loopDeviceRules };
  return runInSidecar(engine, key, node, [...enter, ...args], config);
}

/**
 * Lifts the I/O limit of a node's slow disks, so that the node can be killed. Also works if the node's PID 1
 * is dead. Never rejects, because the kill may succeed anyway.
 */
export async function liftDiskLimit(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
): Promise<void> {
  const args = ['/usr/lib/corral/release-disks', node.Id];
  await runDiskTool(engine, key, node, 'lift')
    .catch(() => runInSidecar(engine, key, node, args, { CgroupnsMode: 'host' }))
    .catch(() => undefined);
}

/**
 * Runs a command in a sidecar: a temporary container from the node's image. The sidecar has its own cgroup,
 * so it runs even while the node is frozen or throttled.
 */
export async function runInSidecar(
  engine: Engine,
  key: ClusterKey,
  node: Pick<Docker.ContainerInspectInfo, 'Image' | 'HostConfig'>,
  args: readonly string[],
  config: Docker.HostConfig & { readonly CgroupnsMode?: string },
  limitMs = timeoutMs,
): Promise<ExecResult> {
  // The engine's default seccomp profile may deny cachestat(2), so the sidecar gets the profile of its node.
  const nodeOptions = (node.HostConfig.SecurityOpt as readonly string[] | null | undefined) ?? [];
  const seccomp = nodeOptions.filter((option) => option.startsWith('seccomp='));
  const sidecar = await createContainer(engine, {
    Image: node.Image,
    Entrypoint: [...args],
    Labels: clusterLabels(key),
    HostConfig: {
      ...config,
      NetworkMode: 'none',
      CapAdd: ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE', 'SYS_CHROOT', 'MKNOD'],
      SecurityOpt: ['apparmor=unconfined', 'label=disable', ...seccomp],
      Init: false,
    },
  });
  try {
    const output = collectOutput();
    const stream = await sidecar.attach({ stream: true, stdout: true, stderr: true });
    engine.docker.modem.demuxStream(stream, output.stream, output.stream);
    const closed = new Promise((resolve) => stream.once('close', resolve).on('error', resolve));
    await sidecar.start();
    const abortSignal = AbortSignal.timeout(limitMs);
    const exit = (await sidecar.wait({ abortSignal })) as { readonly StatusCode: number };
    await closed;
    return { code: exit.StatusCode, stdout: output.text(), stderr: '' };
  } finally {
    await removeContainer(engine, sidecar.id);
  }
}
