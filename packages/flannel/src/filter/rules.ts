// Computes the iptables rules that a network's containers need, which live in dedicated chains. Pure.
import { formatSubnet } from '../subnet.js';
import type { Subnet } from '../subnet.js';

export type FilterNeeds = {
  readonly network: Subnet;
  readonly own: Subnet;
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
const faults = /^-A FORWARD -j CORRAL(-IN)?$/;

/** Spells the rules exactly as iptables-save does, so that its output shows whether they exist. */
function rulesFor(needs: FilterNeeds | undefined): Readonly<Record<string, Rules>> {
  const { masquerades = false, forwards = false } = needs ?? {};
  const network = needs === undefined ? '' : formatSubnet(needs.network);
  const own = needs === undefined ? '' : formatSubnet(needs.own);
  const hide = '-j MASQUERADE --random-fully';
  return {
    nat: {
      from: 'POSTROUTING',
      rules: [
        `-s ${network} -d ${network} -j RETURN`,
        `-s ${network} ! -d 224.0.0.0/4 ${hide}`,
        // Let containers see the real sender of a packet that another machine routes to them.
        `! -s ${network} -d ${own} -j RETURN`,
        `! -s ${network} -d ${network} ${hide}`,
      ].filter(() => masquerades),
    },
    filter: {
      from: 'FORWARD',
      rules: [`-s ${network} -j ACCEPT`, `-d ${network} -j ACCEPT`].filter(() => forwards),
    },
  };
}

type Rules = { readonly from: string; readonly rules: readonly string[] };

/**
 * Returns the input for `iptables-restore --noflush` that turns `saved` (the output of
 * iptables-save) into the required rules, or nothing if they are in place. If `settings` is
 * undefined, the input removes all rules.
 */
export function planFilter(needs: FilterNeeds | undefined, saved: string): readonly string[] {
  return Object.entries(rulesFor(needs)).flatMap(([table, { from, rules }]) => {
    const present = linesOf(table, saved);
    const jump = `${from} -j ${chain}`;
    const wanted = rules.map((rule) => `-A ${chain} ${rule}`);
    const have = present.filter((line) => line.startsWith(`-A ${chain} `));
    const jumps = present.includes(`-A ${jump}`);
    const isThere = jumps || present.some((line) => line.startsWith(`:${chain} `));
    if (wanted.length === 0) {
      const removal = [...(jumps ? [`-D ${jump}`] : []), `-F ${chain}`, `-X ${chain}`];
      return isThere ? [`*${table}`, ...removal, 'COMMIT'] : [];
    }
    if (jumps && have.join('\n') === wanted.join('\n')) return [];
    // The ":chain" line creates or flushes the chain. The jump is inserted early so that it takes
    // precedence over Docker's rules.
    const before = present.filter((line) => faults.test(line)).length;
    const first = `-I ${from}${before === 0 ? '' : ` ${before + 1}`} -j ${chain}`;
    const added = [`:${chain} - [0:0]`, ...wanted, ...(jumps ? [] : [first])];
    return [`*${table}`, ...added, 'COMMIT'];
  });
}

function linesOf(table: string, saved: string): readonly string[] {
  const lines = saved.split('\n');
  const begin = lines.indexOf(`*${table}`);
  return begin < 0 ? [] : lines.slice(begin, lines.indexOf('COMMIT', begin));
}
