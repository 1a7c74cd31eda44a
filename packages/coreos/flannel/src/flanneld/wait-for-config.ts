// Waits until etcd has a network configuration whose backend this node can use. Meanwhile, logs the
// problem whenever it changes.
import { errorMessage, etcdProblemPrefix } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Backend } from '../backend/backend.js';
import { FlannelError } from '../errors.js';
import type { LeaseRegistry } from '../lease-registry.js';
import { parseNetworkConfig } from '../network-config.js';
import type { NetworkConfig } from '../network-config.js';

const exampleConfig = '{"Network":"10.1.0.0/16","Backend":{"Type":"vxlan"}}';

/**
 * Polls once per second until the configuration is usable, and returns it with its backend. Rejects
 * only if `signal` aborts.
 */
export async function waitForConfig(options: {
  readonly registry: LeaseRegistry;
  /** Opens the backend. Throws `FlannelError` if this node cannot use it. */
  readonly open: (config: NetworkConfig) => Promise<Backend>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called with the reason for waiting, whenever that changes. */
  readonly onWait?: ((reason: string) => void) | undefined;
  /** `onTimeout` is called once, after etcd has had no usable configuration for `afterSeconds`. */
  readonly timeout?: { readonly afterSeconds: number; readonly onTimeout: () => void } | undefined;
  readonly signal: AbortSignal;
}): Promise<{ readonly config: NetworkConfig; readonly backend: Backend }> {
  const { registry, open, clock, logger, onWait, timeout, signal } = options;
  const key = registry.configKey;
  let lastProblem: string | undefined;
  let waitedSeconds = 0;
  for (;;) {
    try {
      const config = parseRequiredConfig(await registry.readConfig());
      return { config, backend: await open(config) };
    } catch (error) {
      // Treat all etcd errors as one problem, because their messages vary.
      const problem = error instanceof FlannelError ? error.message : 'etcd request failed';
      if (problem !== lastProblem) {
        logger.warn('waiting for the network configuration', {
          key,
          problem: errorMessage(error),
        });
        const prefix = error instanceof FlannelError ? '' : etcdProblemPrefix;
        onWait?.(`waiting for the network configuration: ${prefix}${errorMessage(error)}`);
      }
      lastProblem = problem;
      // etcd errors do not count toward the timeout, because etcd may still be starting.
      if (error instanceof FlannelError) {
        if (waitedSeconds === timeout?.afterSeconds) timeout.onTimeout();
        waitedSeconds += 1;
      }
    }
    await clock.sleep(1_000, { signal });
  }
}

/** Parses the configuration. Throws `FlannelError` E_NETWORK_CONFIG if it is missing or invalid. */
function parseRequiredConfig(text: string | undefined): NetworkConfig {
  if (text !== undefined) return parseNetworkConfig(text);
  throw new FlannelError('E_NETWORK_CONFIG', `none is set. Set one, such as ${exampleConfig}`);
}
