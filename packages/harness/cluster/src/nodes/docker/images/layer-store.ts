// Gives access to the layer store: a volume in the host's Docker that holds unpacked image layers for the
// nodes of all clusters. Nodes mount it read-only. Only a temporary container from the node image writes to
// it, which also works if Docker runs in a virtual machine.
//
// That container holds a flock(2) on the store's directory. A removal needs the exclusive lock. Everything
// else takes the shared one, including a node while it links an image. Fills also exclude each other.
import { readFileSync } from 'node:fs';
import { Duplex, PassThrough, addAbortSignal } from 'node:stream';
import type Docker from 'dockerode';
import { createContainer, engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import { findInstallation } from '../../../model/installation/installation.js';
import type { Labels } from '../engine/labels.js';
import { layerStoreMount, layerVolume } from '../engine/layer-volume.js';
import { nodeCapabilities } from '../container/node-container.js';
import { removeContainer } from '../engine/removal.js';
import { execInContainer } from '../exec/exec.js';
import { storeDir } from '../layer-program/protocol.js';
import type { LayerCommands } from '../layer-program/protocol.js';

export type StoreAccess = {
  readonly engine: Engine;
  /** A node image for the temporary container. */
  readonly nodeImage: string;
  /** `fill` also lets the container run a Docker daemon. */
  readonly purpose: 'read' | 'fill' | 'remove';
  /** Defaults to true. */
  readonly waitsForLock?: boolean;
  readonly labels?: Labels;
  readonly signal?: AbortSignal | undefined;
};

/** Runs a command of the layer program. Throws ClusterError E_FAILED if the command fails. */
type RunLayerCommand = <Command extends keyof LayerCommands>(
  command: Command,
  request: Parameters<LayerCommands[Command]>[0],
  input?: NodeJS.ReadableStream,
) => Promise<ReturnType<LayerCommands[Command]>>;

/** How long the shared lock waits for a removal to end, and the exclusive lock for a fill. */
export const lockTimeoutSeconds = 60;
const fillLockTimeoutSeconds = 600;
const lockTimeoutCode = 75;

/** Holds the lock until stdin closes, so that the container also ends if Corral is killed. */
const lockScript = `exec 2>&1 9<${storeDir}
flock "$@" 9 && echo locked && exec cat
echo 'another command is using it'`;

/** The text is read only once, so that a rebuild of Corral cannot change the protocol of a running daemon. */
let program: string | undefined;

export function readLayerProgram(): string {
  program ??= readFileSync(findInstallation().layerProgram, 'utf8');
  return program;
}

/** Locks the store while `use` runs, and creates the store if needed. Throws ClusterError E_FAILED. */
export async function withLayerStore<T>(
  access: StoreAccess,
  use: (run: RunLayerCommand) => Promise<T>,
): Promise<T> {
  const { engine, signal } = access;
  const container = await createLockContainer(access).catch(throwAccessError);
  let stream: Duplex | undefined;
  try {
    const options = { stream: true, stdin: true, stdout: true, hijack: true };
    const connection = await container.attach(options).catch(throwAccessError);
    if (!(connection instanceof Duplex))
      throwAccessError(new Error('the response is not a stream'));
    stream = connection;
    if (signal !== undefined) addAbortSignal(signal, stream);
    const firstOutput = readFirstOutput(engine, stream);
    await container.start().catch(throwAccessError);
    const output = await firstOutput;
    if (!output.startsWith('locked'))
      throwAccessError(new Error(output.trim() || 'its container has exited'));
    return await use((command, request, input) =>
      runLayerCommand(access, container.id, [command, JSON.stringify(request)], input),
    );
  } finally {
    stream?.destroy();
    await removeContainer(engine, container.id);
    // The engine may already have been removing the container, in which case the call above did not wait.
    await container.wait({ condition: 'removed' }).catch(() => undefined);
  }
}

async function createLockContainer(access: StoreAccess): Promise<Docker.Container> {
  const { engine, nodeImage, purpose, waitsForLock = true, labels = {} } = access;
  const lockFlags = [
    purpose === 'remove' ? '--exclusive' : '--shared',
    waitsForLock ? `--timeout=${lockTimeoutSeconds}` : '--nonblock',
  ];
  const runsDocker = purpose === 'fill';
  return createContainer(engine, {
    Image: nodeImage,
    Entrypoint: ['sh', '-c', lockScript, 'sh', ...lockFlags],
    User: '0',
    Labels: labels,
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      NetworkMode: 'none',
      Mounts: [layerStoreMount('writable')],
      CapAdd: runsDocker ? [...nodeCapabilities] : [],
      SecurityOpt: ['label=disable'].concat(
        runsDocker ? ['apparmor=unconfined', 'seccomp=unconfined'] : [],
      ),
      Init: false,
    },
  });
}

/** Resolves to an empty string if the stream closes before the container prints anything. */
function readFirstOutput({ docker }: Engine, stream: Duplex): Promise<string> {
  const output = new PassThrough({ encoding: 'utf8' });
  docker.modem.demuxStream(stream, output, output);
  return new Promise((resolve) => {
    output.once('data', resolve);
    for (const event of ['end', 'close', 'error']) stream.on(event, () => resolve(''));
  });
}

async function runLayerCommand<Response>(
  { engine, signal }: StoreAccess,
  container: string,
  [command, request]: readonly [keyof LayerCommands, string],
  input: NodeJS.ReadableStream | undefined,
): Promise<Response> {
  const fillLock = [
    'flock',
    `--timeout=${fillLockTimeoutSeconds}`,
    `--conflict-exit-code=${lockTimeoutCode}`,
    `${storeDir}/fill.lock`,
  ];
  const args = ['/usr/bin/node', '--eval', readLayerProgram(), command, request];
  const { code, stdout, stderr } = await execInContainer(
    engine,
    container,
    command === 'fill' ? [...fillLock, ...args] : args,
    input,
    signal,
  );
  if (code === lockTimeoutCode)
    throwAccessError(new Error('another image is still being unpacked'));
  if (code !== 0) throwAccessError(new Error(stderr.trim() || `exit code ${code}`));
  return JSON.parse(stdout) as Response;
}

function throwAccessError(cause: unknown): never {
  const message = `cannot use the shared image layers in the volume ${layerVolume}: ${engineErrorMessage(cause)}`;
  throw new ClusterError('E_FAILED', message, { cause });
}
