// Computes the iptables rules that a network's containers need. The rules are kept in a dedicated
// chain. Does no I/O.
import { formatSubnet } from '../subnet.js';
import type { Subnet } from '../subnet.js';

export type FilterSettings = {
  readonly network: Subnet;
  readonly localSubnet: Subnet;
  /** Whether container addresses are masqueraded in traffic that leaves the network. */
  readonly enableMasquerade: boolean;
  /**
   * Whether to add rules that accept forwarded container traffic. They are needed because Docker
   * makes the machine drop other forwarded packets.
   */
  readonly enableForwarding: boolean;
};

/** The name of the chain in both the nat and the filter table. */
const chain = 'CORRAL-FLANNEL';

/**
 * Matches the jumps to the chains with which Corral injects network faults. Those jumps must stay
 * ahead of all other rules.
 */
const faultJumpPattern = /^-A FORWARD -j CORRAL(-IN)?$/;

/**
 * Builds the rules of each table. They are spelled exactly as iptables-save prints them, so that
 * they can be compared with its output.
 */
function buildRules(settings: FilterSettings | undefined): Readonly<Record<string, Rules>> {
  const { enableMasquerade = false, enableForwarding = false } = settings ?? {};
  const network = settings === undefined ? '' : formatSubnet(settings.network);
  const localSubnet = settings === undefined ? '' : formatSubnet(settings.localSubnet);
  const masquerade = '-j MASQUERADE --random-fully';
  return {
    nat: {
      parentChain: 'POSTROUTING',
      rules: [
        `-s ${network} -d ${network} -j RETURN`,
        `-s ${network} ! -d 224.0.0.0/4 ${masquerade}`,
        // Do not masquerade packets from outside to this node's containers, so that the containers
        // see the real sender.
        `! -s ${network} -d ${localSubnet} -j RETURN`,
        `! -s ${network} -d ${network} ${masquerade}`,
      ].filter(() => enableMasquerade),
    },
    filter: {
      parentChain: 'FORWARD',
      rules: [`-s ${network} -j ACCEPT`, `-d ${network} -j ACCEPT`].filter(() => enableForwarding),
    },
  };
}

type Rules = { readonly parentChain: string; readonly rules: readonly string[] };

/**
 * Returns the input for `iptables-restore --noflush` that installs the required rules, or no lines
 * if they are already in place. If `settings` is undefined, the input removes all of flanneld's
 * rules.
 */
export function planFilter(
  settings: FilterSettings | undefined,
  iptablesSaveOutput: string,
): readonly string[] {
  return Object.entries(buildRules(settings)).flatMap(([table, { parentChain, rules }]) => {
    const tableLines = extractTable(table, iptablesSaveOutput);
    const jump = `${parentChain} -j ${chain}`;
    const desired = rules.map((rule) => `-A ${chain} ${rule}`);
    const existing = tableLines.filter((line) => line.startsWith(`-A ${chain} `));
    const hasJump = tableLines.includes(`-A ${jump}`);
    const chainExists = hasJump || tableLines.some((line) => line.startsWith(`:${chain} `));
    if (desired.length === 0) {
      const removal = [...(hasJump ? [`-D ${jump}`] : []), `-F ${chain}`, `-X ${chain}`];
      return chainExists ? [`*${table}`, ...removal, 'COMMIT'] : [];
    }
    if (hasJump && existing.join('\n') === desired.join('\n')) return [];
    // The ":chain" line creates or flushes the chain. Insert the jump ahead of Docker's rules, but
    // after the jumps to the fault chains.
    const faultJumpCount = tableLines.filter((line) => faultJumpPattern.test(line)).length;
    const insertJump = `-I ${parentChain}${faultJumpCount === 0 ? '' : ` ${faultJumpCount + 1}`} -j ${chain}`;
    const added = [`:${chain} - [0:0]`, ...desired, ...(hasJump ? [] : [insertJump])];
    return [`*${table}`, ...added, 'COMMIT'];
  });
}

function extractTable(table: string, iptablesSaveOutput: string): readonly string[] {
  const lines = iptablesSaveOutput.split('\n');
  const start = lines.indexOf(`*${table}`);
  return start < 0 ? [] : lines.slice(start, lines.indexOf('COMMIT', start));
}
