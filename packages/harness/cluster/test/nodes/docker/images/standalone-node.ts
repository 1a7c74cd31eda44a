// Starts a single container of the local node image, without a cluster or a runtime.
import { randomUUID } from 'node:crypto';
import type Docker from 'dockerode';
import { execInContainer } from '../../../../src/nodes/docker/exec/exec.js';
import {
  nodeCapabilities,
  seccompProfile,
} from '../../../../src/nodes/docker/container/node-container.js';
import { createTar } from '../../../../src/nodes/docker/archive/tar.js';
import type { detectContainerSupport } from '../detect-containers.js';

type DetectedContainers = NonNullable<Awaited<ReturnType<typeof detectContainerSupport>>>;

export type StandaloneNode = {
  readonly container: Docker.Container;
  /** Runs a command in the node and returns its stdout and stderr. Throws if the command fails. */
  readonly exec: (...args: readonly string[]) => Promise<string>;
  /** The host port of the node's sshd. */
  readonly sshPort: number;
} & AsyncDisposable;

/** `entrypointScript` replaces the image's entrypoint. Disposing of the node removes its container and volume. */
export async function startStandaloneNode(
  { engine, image }: DetectedContainers,
  cloudConfig: string,
  {
    entrypointScript,
    units = [],
  }: { readonly entrypointScript?: string; readonly units?: readonly string[] } = {},
): Promise<StandaloneNode> {
  const name = `corral-image-test-${randomUUID().slice(0, 8)}`;
  const container = await engine.docker.createContainer({
    name,
    Image: image,
    Hostname: 'core-01',
    ...(entrypointScript !== undefined && { Entrypoint: ['sh', '-c', entrypointScript] }),
    Env: ['container=docker', `container_uuid=${randomUUID()}`],
    ExposedPorts: { '22/tcp': {} },
    HostConfig: {
      PortBindings: { '22/tcp': [{ HostIp: '127.0.0.1', HostPort: '' }] },
      CapAdd: [...nodeCapabilities],
      SecurityOpt: [
        `seccomp=${JSON.stringify(seccompProfile)}`,
        'apparmor=unconfined',
        'label=disable',
      ],
      CgroupnsMode: 'private',
      RestartPolicy: { Name: 'on-failure' },
      Binds: [`${name}:/var/lib/docker`],
      Tmpfs: {
        '/run': 'rw,exec,nosuid,nodev,mode=755,size=64m',
        '/run/lock': 'rw,nosuid,nodev,mode=755',
        '/tmp': 'rw,exec,nosuid,nodev,mode=1777',
      },
    },
  } as Docker.ContainerCreateOptions);
  const files = await createTar([
    { path: '/var/lib/coreos-install/user_data', text: cloudConfig, mode: 0o600 },
    { path: '/etc/environment', text: 'COREOS_PRIVATE_IPV4=10.0.0.1\n' },
    { path: '/etc/corral/units', text: units.map((unit) => `${unit}\n`).join('') },
  ]);
  await container.putArchive(files, { path: '/' });
  await container.start();
  const { NetworkSettings: network } = await container.inspect();
  return {
    container,
    sshPort: Number(network.Ports['22/tcp']?.[0]?.HostPort),
    exec: async (...args) => {
      const { code, stdout, stderr } = await execInContainer(engine, name, [...args]);
      const output = `${stdout}${stderr}`;
      if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}: ${output}`);
      return output;
    },
    async [Symbol.asyncDispose]() {
      await container.remove({ force: true, v: true });
      await engine.docker.getVolume(name).remove();
    },
  };
}
