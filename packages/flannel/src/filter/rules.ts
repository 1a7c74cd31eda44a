// Computes the iptables rules that a network's containers need, which live in dedicated chains. Pure.
import { formatSubnet } from '../subnet.js';
import type { Subnet } from '../subnet.js';

export type FilterSettings = {
  readonly network: Subnet;
  readonly localSubnet: Subnet;
  /** Whether container addresses are masqueraded in traffic that leaves the network. */
  readonly masquerades: boolean;
  /**
   * Whether to accept forwarded container packets. Docker makes the machine drop forwarded packets
   * that it does not know.
   */
  readonly forwards: boolean;
};

/** The name of the chain in both the nat and the filter table. */
const chain = 'CORRAL-FLANNEL';

/** Matches the jumps to Corral's fault chains. On a cluster node, link faults must come before all other rules. */
const faultJumpPattern = /^-A FORWARD -j CORRAL(-IN)?$/;

/** Spells the rules exactly as iptables-save does, so that its output shows whether they exist. */
function buildRules(settings: FilterSettings | undefined): Readonly<Record<string, Rules>> {
  const { masquerades = false, forwards = false } = settings ?? {};
  const network = settings === undefined ? '' : formatSubnet(settings.network);
  const localSubnet = settings === undefined ? '' : formatSubnet(settings.localSubnet);
  const masquerade = '-j MASQUERADE --random-fully';
  return {
    nat: {
      parentChain: 'POSTROUTING',
      rules: [
        `-s ${network} -d ${network} -j RETURN`,
        `-s ${network} ! -d 224.0.0.0/4 ${masquerade}`,
        // Let containers see the real sender of a packet that another machine routes to them.
        `! -s ${network} -d ${localSubnet} -j RETURN`,
        `! -s ${network} -d ${network} ${masquerade}`,
      ].filter(() => masquerades),
    },
    filter: {
      parentChain: 'FORWARD',
      rules: [`-s ${network} -j ACCEPT`, `-d ${network} -j ACCEPT`].filter(() => forwards),
    },
  };
}

type Rules = { readonly parentChain: string; readonly rules: readonly string[] };

/**
 * Returns the input for `iptables-restore --noflush` that turns `saved` (the output of
 * iptables-save) into the required rules, or nothing if they are in place. If `settings` is
 * undefined, the input removes all rules.
 */
export function planFilter(settings: FilterSettings | undefined, saved: string): readonly string[] {
  return Object.entries(buildRules(settings)).flatMap(([table, { parentChain, rules }]) => {
    const tableLines = extractTable(table, saved);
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
    // The ":chain" line creates or flushes the chain. The jump is inserted early so that it takes
    // precedence over Docker's rules.
    const faultJumpCount = tableLines.filter((line) => faultJumpPattern.test(line)).length;
    const insertJump = `-I ${parentChain}${faultJumpCount === 0 ? '' : ` ${faultJumpCount + 1}`} -j ${chain}`;
    const added = [`:${chain} - [0:0]`, ...desired, ...(hasJump ? [] : [insertJump])];
    return [`*${table}`, ...added, 'COMMIT'];
  });
}

function extractTable(table: string, saved: string): readonly string[] {
  const lines = saved.split('\n');
  const start = lines.indexOf(`*${table}`);
  return start < 0 ? [] : lines.slice(start, lines.indexOf('COMMIT', start));
}
