// Runs `disks` from docker/node on a node, even if that is paused.
import type Docker from 'dockerode';
import { createContainer } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { collectOutput, execInContainer } from '../exec/exec.js';
import type { ExecResult } from '../exec/exec.js';
import { clusterLabels } from './labels.js';
import type { ClusterKey } from './labels.js';
import { removeContainer } from './removal.js';

/** Where a node has the volume with the files behind its disks. An upgrade copies nothing from /usr. */
export const diskFilesDir = '/usr/lib/corral/disk-files';
/** Loop devices and /dev/loop-control. A device's number is not known until it is attached. */
export const loopDeviceRules = ['b 7:* rwm', 'c 10:237 rwm'];

export type DiskCommand = 'apply' | 'lift' | 'power-off' | 'match' | 'corrupt';

const timeoutMs = 45_000;

/** Returns the output, or an empty string if the node is down. Throws the tool's message. */
export async function runDiskTool(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
  command: DiskCommand,
  operands: readonly string[] = [],
): Promise<string> {
  if (!node.State.Running || node.State.Restarting) return '';
  const args = ['/usr/lib/corral/disks', command, ...operands];
  // The other commands may find PID 1 stopped, which `leaf` would wait for.
  const wrapper = command === 'apply' || command === 'match' ? ['/usr/lib/corral/leaf'] : [];
  const signal = AbortSignal.timeout(timeoutMs);
  const { code, stdout, stderr } = node.State.Paused
    ? await runInSidecar(
        engine,
        key,
        node,
        ['nsenter', '--target=1', '--mount', '--cgroup', ...args],
        {
          PidMode: `container:${node.Id}`,
          DeviceCgroupRules: loopDeviceRules,
        },
      )
    : await execInContainer(engine, node.Id, [...wrapper, ...args], undefined, signal);
  if (code === 0) return stdout.replace(/\n$/, '');
  throw new Error(`${stdout}${stderr}`.trim() || `disks ${command} exited with ${code}`);
}

/** Also works on a node whose PID 1 is dead. Never rejects, because the node may be killable anyway. */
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

/** The sidecar has a cgroup of its own, which is neither frozen nor limited. */
async function runInSidecar(
  engine: Engine,
  key: ClusterKey,
  node: Docker.ContainerInspectInfo,
  args: readonly string[],
  config: Docker.HostConfig & { readonly CgroupnsMode?: string },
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
      CapAdd: ['SYS_ADMIN', 'SYS_PTRACE', 'SYS_CHROOT'],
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
    const abortSignal = AbortSignal.timeout(timeoutMs);
    const exit = (await sidecar.wait({ abortSignal })) as { readonly StatusCode: number };
    await closed;
    return { code: exit.StatusCode, stdout: output.text(), stderr: '' };
  } finally {
    await removeContainer(engine, sidecar.id);
  }
}
