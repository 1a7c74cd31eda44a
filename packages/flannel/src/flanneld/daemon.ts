// The parts of flanneld as one running thing, without process and signals.
import { readFileSync, writeFileSync } from 'node:fs';
import { errorMessage, readLimitedSync, replaceFile } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import type { Backend, Reach } from '../backend/backend.js';
import { wire } from '../backend/kernel.js';
import { openBackend } from '../backend/open-backend.js';
import { isMissingProgram } from '../backend/run.js';
import type { Run } from '../backend/run.js';
import { Wires } from '../backend/wires.js';
import { noWiring, removalOf } from '../backend/wiring.js';
import { PacketFilter, checkMasquerading, filterPackets } from '../filter/packet-filter.js';
import { LeaseKeeper } from '../lease-keeper.js';
import type { LeaseRegistry } from '../lease-registry.js';
import type { NetworkConfig } from '../network-config.js';
import { parseSubnetFile, subnetFileBytesMax, subnetFileText } from '../subnet-file.js';
import type { Subnet } from '../subnet.js';
import { waitForConfig } from './wait-for-config.js';

export type FlanneldOptions = {
  readonly registry: LeaseRegistry;
  readonly reach: Reach;
  readonly nodeId: string | undefined;
  readonly subnetFile: string;
  readonly ipMasq: boolean;
  readonly forwardRules: boolean;
  readonly filterPeriodMs: number;
  readonly run: Run;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** Called when the file of the subnet has been written, each time. */
  readonly onReady: () => void;
  /** Called when it says something else than before, also than before this start. */
  readonly onChange: (text: string) => void;
  /** Why it cannot begin yet. */
  readonly onWait?: (reason: string) => void;
  /** Others go on without a subnet after so many seconds; undefined when they wait. */
  readonly patienceSeconds?: number | undefined;
  readonly onLate?: () => void;
};

export type Flanneld = {
  /** A command that removes the routes to other nodes; undefined where there are none. */
  readonly removal: string | undefined;
  /** Lease, routes and rules stay, so that traffic goes on. */
  readonly close: () => Promise<void>;
};

/** Rejects only when `signal` aborts before there is a configuration. */
export async function startFlanneld(
  options: FlanneldOptions,
  signal: AbortSignal,
): Promise<Flanneld> {
  const { reach, nodeId, run, logger, ipMasq } = options;
  const open = async (config: NetworkConfig): Promise<Backend> => {
    if (ipMasq) await checkMasquerading(run);
    return openBackend(config, reach, run);
  };
  let isLate = false;
  const late = (): void => {
    isLate = true;
    options.onLate?.();
  };
  const afterSeconds = options.patienceSeconds;
  const onLate = afterSeconds === undefined ? undefined : { afterSeconds, call: late };
  const { config, backend } = await waitForConfig({ ...options, open, onLate, signal });
  const wires = backend.note && new Wires({ ...options, backend });
  if (wires === undefined) await removeOldWires(run, logger);
  else forwardPackets(logger);
  const forwards = options.forwardRules && wires !== undefined;
  let filter: PacketFilter | undefined;
  const keeper = new LeaseKeeper({
    ...options,
    config,
    holder: { publicIp: reach.publicIp, nodeId, backend: backend.note },
    previous: previousSubnet(options.subnetFile),
    onSubnet(own) {
      const { network } = config;
      // Throws where it cannot write: the kernel stays as it is then.
      tell(options, subnetFileText({ network, subnet: own, mtu: backend.mtu, ipMasq }), isLate);
      wires?.setSubnet(own);
      const needs = { network, own, forwards, masquerades: ipMasq };
      filter?.change(needs);
      if (forwards || ipMasq) {
        filter ??= new PacketFilter({ ...options, needs, periodMs: options.filterPeriodMs });
      }
    },
    onChanges: (changes) => wires?.change(changes),
  });
  return {
    removal: wires && removalOf(backend.device),
    async close() {
      await Promise.all([keeper.close(), wires?.close(), filter?.close()]);
    },
  };
}

/** Removes what any flanneld of Corral has changed in the network of the machine. */
export async function cleanMachine(run: Run): Promise<void> {
  await wire(run, () => noWiring).catch((error: unknown) => {
    if (!isMissingProgram(error)) throw error;
  });
  await filterPackets(run, undefined);
}

/** The first subnet is a change for those that have gone on without one. */
function tell(
  { subnetFile, onReady, onChange }: FlanneldOptions,
  text: string,
  isLate: boolean,
): void {
  const before = textOf(subnetFile);
  replaceFile(subnetFile, text);
  onReady();
  if ((isLate || before !== undefined) && before !== text) onChange(text);
}

/** Those of another backend that the network had before. */
async function removeOldWires(run: Run, logger: Logger): Promise<void> {
  await wire(run, () => noWiring).catch((error: unknown) => {
    logger.debug('cannot look for routes of another backend', { error: errorMessage(error) });
  });
}

/** Docker has it until it starts again. */
function previousSubnet(file: string): Subnet | undefined {
  try {
    return parseSubnetFile(textOf(file) ?? '').subnet;
  } catch {
    return undefined;
  }
}

function textOf(file: string): string | undefined {
  try {
    return readLimitedSync(file, subnetFileBytesMax).toString();
  } catch {
    return undefined;
  }
}

const setting = '/proc/sys/net/ipv4/ip_forward';

/** A node passes packets on between its containers and other nodes only if its kernel forwards. */
function forwardPackets(logger: Logger): void {
  try {
    if (readFileSync(setting, 'utf8').trim() !== '0') return;
    writeFileSync(setting, '1');
    logger.info('enabled IP forwarding', { setting });
  } catch (error) {
    const fields = { error: errorMessage(error), cure: 'sysctl net.ipv4.ip_forward=1' };
    logger.warn('cannot enable IP forwarding for container traffic', fields);
  }
}
