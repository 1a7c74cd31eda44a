// Opens the backend that the network configuration selects, if this machine supports it.
import { errorMessage } from '@corral/kit';
import { FlannelError } from '../errors.js';
import type { NetworkConfig } from '../network-config.js';
import type { Backend, ExternalInterface } from './backend.js';
import { createHostGwBackend } from './host-gw.js';
import { readKernelState, ensureDevice } from './kernel.js';
import type { ProgramRunner } from './run-program.js';
import { createVxlanBackend } from './vxlan.js';
import { emptyState } from './desired-state.js';

const supportedBackends = '"host-gw", "vxlan" and "alloc", which does not forward packets';

/** Throws a `FlannelError` with the reason and a remedy if the backend cannot be used. */
export async function openBackend(
  config: NetworkConfig,
  external: ExternalInterface,
  run: ProgramRunner,
): Promise<Backend> {
  switch (config.backendType) {
    case 'alloc':
      return { info: undefined, mtu: external.mtu, desiredState: () => emptyState };
    case 'host-gw':
      await readKernelState(run);
      return createHostGwBackend(external);
    case 'vxlan':
      return openVxlan(config, external, run).catch((error: unknown) => rethrowVxlanError(error));
    default:
      throw new FlannelError(
        'E_BACKEND',
        `unknown backend type: ${config.backendType}. This flanneld supports ${supportedBackends}. ` +
          'Write "Backend":{"Type":"vxlan"}',
      );
  }
}

async function openVxlan(
  config: NetworkConfig,
  external: ExternalInterface,
  run: ProgramRunner,
): Promise<Backend> {
  const current = await readKernelState(run);
  const backend = createVxlanBackend(config, external, current.devices);
  if (backend.device !== undefined) await ensureDevice(run, backend.device, current);
  return backend;
}

function rethrowVxlanError(error: unknown): never {
  const message = errorMessage(error);
  if (!/Unknown device type|not supported/.test(message)) throw error;
  throw new FlannelError(
    'E_BACKEND',
    `this kernel does not support vxlan (${message}). Run modprobe vxlan on the host, outside any container, ` +
      'or write "Backend":{"Type":"host-gw"}',
    { cause: error },
  );
}
