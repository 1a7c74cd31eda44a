// The configuration of the network and its backend, as soon as there are some that this node can use. Until then
// the log tells what is wrong with them, once for each state.
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Backend } from '../backend/backend.js';
import { FlannelError } from '../errors.js';
import type { LeaseRegistry } from '../lease-registry.js';
import { parseNetworkConfig } from '../network-config.js';
import type { NetworkConfig } from '../network-config.js';

const example = '{"Network":"10.1.0.0/16","Backend":{"Type":"vxlan"}}';

/** Rejects only when `signal` aborts. */
export async function waitForConfig(options: {
  readonly registry: LeaseRegistry;
  /** Throws FlannelError where this node cannot have the backend. */
  readonly open: (config: NetworkConfig) => Promise<Backend>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called with each reason to wait, once for each state. */
  readonly onWait?: ((reason: string) => void) | undefined;
  /** Called once, when the store has had nothing to use for so many seconds. */
  readonly onLate?: { readonly afterSeconds: number; readonly call: () => void } | undefined;
  readonly signal: AbortSignal;
}): Promise<{ readonly config: NetworkConfig; readonly backend: Backend }> {
  const { registry, open, clock, logger, onWait, onLate, signal } = options;
  const key = registry.configKey;
  let told: string | undefined;
  let seconds = 0;
  for (;;) {
    try {
      const config = parse(await registry.readConfig());
      return { config, backend: await open(config) };
    } catch (error) {
      // A store that fails may word that in many ways.
      const state = error instanceof FlannelError ? error.message : 'etcd request failed';
      if (state !== told) {
        logger.warn('waiting for the network configuration', {
          key,
          problem: errorMessage(error),
        });
        onWait?.(`waiting for the network configuration: ${errorMessage(error)}`);
      }
      told = state;
      // A store that fails may be on its way up.
      if (error instanceof FlannelError) {
        if (seconds === onLate?.afterSeconds) onLate.call();
        seconds += 1;
      }
    }
    await clock.sleep(1_000, { signal });
  }
}

/** Throws FlannelError E_NETWORK_CONFIG. */
function parse(text: string | undefined): NetworkConfig {
  if (text !== undefined) return parseNetworkConfig(text);
  throw new FlannelError('E_NETWORK_CONFIG', `none is set. Set one, such as ${example}`);
}
