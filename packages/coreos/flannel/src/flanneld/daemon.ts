// Starts the flanneld daemon: waits for the network configuration, then maintains the lease, routes
// and iptables rules. `main.ts` handles the process and its signals.
import { readFileSync, writeFileSync } from 'node:fs';
import { errorMessage, readLimitedSync, replaceFile, startEtcdProbe } from '@corral/kit';
import type { Clock, Logger, Prng, ProblemListener } from '@corral/kit';
import type { Backend, ExternalInterface } from '../backend/backend.js';
import { syncKernel } from '../backend/kernel.js';
import { openBackend } from '../backend/open-backend.js';
import { isMissingProgram } from '../backend/run-program.js';
import type { ProgramRunner } from '../backend/run-program.js';
import { RouteManager } from '../backend/route-manager.js';
import { emptyState, cleanupCommand } from '../backend/desired-state.js';
import { PacketFilter, checkMasquerading, syncFilterRules } from '../filter/packet-filter.js';
import { LeaseManager } from '../lease-manager.js';
import type { LeaseRegistry } from '../lease-registry.js';
import type { NetworkConfig } from '../network-config.js';
import { parseSubnetFile, subnetFileBytesMax, formatSubnetFile } from '../subnet-file.js';
import type { Subnet } from '../subnet.js';
import { waitForConfig } from './wait-for-config.js';

type FlanneldOptions = {
  readonly registry: LeaseRegistry;
  readonly external: ExternalInterface;
  readonly nodeId: string | undefined;
  readonly subnetFile: string;
  readonly ipMasq: boolean;
  readonly forwardRules: boolean;
  readonly filterPeriodMs: number;
  readonly run: ProgramRunner;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** Called every time the subnet file has been written. */
  readonly onReady: () => void;
  /** Called when the subnet file's contents change, including a change from what a previous run wrote. */
  readonly onChange: (text: string) => void;
  /** Called with the reason why flanneld cannot start yet. */
  readonly onWait?: (reason: string) => void;
  /** Notified of problems with the lease or with etcd, once there is a configuration. */
  readonly onProblem?: ProblemListener;
  /**
   * How long to wait for a usable configuration before calling `onConfigTimeout`, which lets
   * dependent services start without a subnet. If undefined, there is no timeout.
   */
  readonly configTimeoutSeconds?: number | undefined;
  readonly onConfigTimeout?: () => void;
};

type Flanneld = {
  /** A shell command that removes the routes to other nodes, or undefined if the backend sets none. */
  readonly cleanupCommand: string | undefined;
  /** Leaves the lease, routes and rules in place, so that traffic continues. */
  readonly close: () => Promise<void>;
};

/**
 * Waits for a usable network configuration, and then starts the daemon. Rejects only if `signal`
 * aborts during that wait.
 */
export async function startFlanneld(
  options: FlanneldOptions,
  signal: AbortSignal,
): Promise<Flanneld> {
  const { external, nodeId, run, logger, ipMasq } = options;
  const open = async (config: NetworkConfig): Promise<Backend> => {
    if (ipMasq) await checkMasquerading(run);
    return openBackend(config, external, run);
  };
  let hasTimedOut = false;
  const handleTimeout = (): void => {
    hasTimedOut = true;
    options.onConfigTimeout?.();
  };
  const afterSeconds = options.configTimeoutSeconds;
  const timeout =
    afterSeconds === undefined ? undefined : { afterSeconds, onTimeout: handleTimeout };
  const { config, backend } = await waitForConfig({ ...options, open, timeout, signal });
  const routeManager = backend.info && new RouteManager({ ...options, backend });
  if (routeManager === undefined) await removeStaleRoutes(run, logger);
  else enableIpForwarding(logger);
  const enableForwarding = options.forwardRules && routeManager !== undefined;
  let filter: PacketFilter | undefined;
  const { registry, clock, onProblem } = options;
  const problems = { lease: '', etcd: '' };
  const reportAs = (source: keyof typeof problems) => (text: string) => {
    problems[source] = text;
    onProblem?.(problems.lease || problems.etcd);
  };
  // Probe etcd separately to report an outage promptly, because the lease is reread only once a minute.
  const probe =
    onProblem && startEtcdProbe(clock, (abort) => registry.probe(abort), reportAs('etcd'));
  const leaseManager = new LeaseManager({
    ...options,
    onProblem: reportAs('lease'),
    config,
    holder: { publicIp: external.publicIp, nodeId, backend: backend.info },
    previous: readPreviousSubnet(options.subnetFile),
    onSubnet(localSubnet) {
      const { network } = config;
      // Write the subnet file first, so that the kernel's network settings stay unchanged if the write
      // fails.
      publishSubnetFile(
        options,
        formatSubnetFile({ network, subnet: localSubnet, mtu: backend.mtu, ipMasq }),
        hasTimedOut,
      );
      routeManager?.setSubnet(localSubnet);
      const filterSettings = { network, localSubnet, enableForwarding, enableMasquerade: ipMasq };
      filter?.update(filterSettings);
      if (enableForwarding || ipMasq) {
        filter ??= new PacketFilter({
          ...options,
          settings: filterSettings,
          periodMs: options.filterPeriodMs,
        });
      }
    },
    onChanges: (changes) => routeManager?.applyLeaseChanges(changes),
  });
  return {
    cleanupCommand: routeManager && cleanupCommand(backend.device),
    async close() {
      await Promise.all([
        leaseManager.close(),
        routeManager?.close(),
        filter?.close(),
        probe?.close(),
      ]);
    },
  };
}

/** Undoes all changes that any Corral flanneld has made to the machine's network. */
export async function resetHostNetwork(run: ProgramRunner): Promise<void> {
  await syncKernel(run, () => emptyState).catch((error: unknown) => {
    if (!isMissingProgram(error)) throw error;
  });
  await syncFilterRules(run, undefined);
}

/**
 * Writes the subnet file, and calls `onChange` if it replaced different contents. After a
 * configuration timeout, the first file also counts as a change, because dependent services have
 * started without a subnet.
 */
function publishSubnetFile(
  { subnetFile, onReady, onChange }: FlanneldOptions,
  text: string,
  hasTimedOut: boolean,
): void {
  const previousText = readFileIfPresent(subnetFile);
  replaceFile(subnetFile, text);
  onReady();
  if ((hasTimedOut || previousText !== undefined) && previousText !== text) onChange(text);
}

/** Removes the routes and devices of a backend that the network used earlier. */
async function removeStaleRoutes(run: ProgramRunner, logger: Logger): Promise<void> {
  await syncKernel(run, () => emptyState).catch((error: unknown) => {
    logger.debug('cannot look for routes of another backend', { error: errorMessage(error) });
  });
}

/** Returns the subnet from the last run, which Docker keeps using until it restarts. */
function readPreviousSubnet(file: string): Subnet | undefined {
  try {
    return parseSubnetFile(readFileIfPresent(file) ?? '').subnet;
  } catch {
    return undefined;
  }
}

function readFileIfPresent(file: string): string | undefined {
  try {
    return readLimitedSync(file, subnetFileBytesMax).toString();
  } catch {
    return undefined;
  }
}

const ipForwardPath = '/proc/sys/net/ipv4/ip_forward';

/** A node routes packets between its containers and other nodes only if IP forwarding is enabled. */
function enableIpForwarding(logger: Logger): void {
  try {
    if (readFileSync(ipForwardPath, 'utf8').trim() !== '0') return;
    writeFileSync(ipForwardPath, '1');
    logger.info('enabled IP forwarding', { setting: ipForwardPath });
  } catch (error) {
    const fields = { error: errorMessage(error), cure: 'sysctl net.ipv4.ip_forward=1' };
    logger.warn('cannot enable IP forwarding for container traffic', fields);
  }
}
