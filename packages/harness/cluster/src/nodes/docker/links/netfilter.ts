// The types, chain names and helpers that the iptables rules of all link faults share. Does no I/O.
// (iptables-restore(8))
import type { LinkRule } from '../../../model/runtime/runtime.js';

/** The rules for both directions between a node and one peer, from the node's point of view. */
export type PeerRules = {
  /** The peer's IP address. With `isHost`, it may be a CIDR block. */
  readonly peer: string;
  /**
   * The MAC address of a peer that is a node. Unlike the IP address, it also identifies the packets of that
   * node's containers, which have their own IP addresses.
   */
  readonly macAddress?: string;
  /** If set, cuts and refusals apply only to the connections that the peer opens to this TCP port. */
  readonly port?: number;
  /** The rule for packets sent to the peer, if there is one. */
  readonly out: LinkRule | undefined;
  /** The rule for packets received from the peer, if there is one. */
  readonly in: LinkRule | undefined;
  /**
   * Whether the peer is the host or a client container, as opposed to a node. Packet loss is normally applied
   * by the sender. Corral sets no rules on such a peer, so the node drops the peer's packets on arrival.
   */
  readonly isHost?: boolean;
  /**
   * If set, traffic between the node's `ports` and any address outside `subnet` also counts as traffic of the
   * host. This is needed because Docker Desktop does not always forward a published port from the gateway's
   * address.
   */
  readonly forwarded?: { readonly subnet: string; readonly ports: readonly number[] } | undefined;
  /** The host's connections through `--publish`, which have their own rules. */
  readonly published?: PublishedRules;
};

type PublishedRules = Pick<PeerRules, 'in' | 'out'> & {
  /** The ports of the node to which the host connects directly. */
  readonly directPorts: readonly number[];
  readonly isTunneled: boolean;
};

export const device = 'eth0';
/** The iptables chain for outgoing packets. The `restore-rules` script in docker/node uses the same chain names. */
export const chain = 'CORRAL';
/** The chain for rules that match on MAC addresses. iptables supports that only for incoming packets. */
export const inboundChain = 'CORRAL-IN';

/**
 * The firewall marks that Corral sets, as `value/mask`. Each uses one bit, so the marks of other programs are
 * preserved.
 */
export const marks = { refused: '0x1000/0x1000', detour: '0x2000/0x2000', tunnel: '0x800/0x800' };

export function toPeerCidr({ peer }: PeerRules): string {
  return peer.includes('/') ? peer : `${peer}/32`;
}

/**
 * Returns an iptables match for both directions of the connections that `source` has opened to a TCP port.
 * It uses the original port, because NAT may have changed the packet's port.
 */
export function matchConnections(source: string, port: number): string {
  return `-m conntrack --ctproto tcp --ctorigsrc ${source} --ctorigdstport ${port}`;
}

/** Returns an iptables match for the packets from the peer's MAC address, or none if the peer is not a node. */
export function matchMacAddress({ macAddress }: PeerRules): readonly string[] {
  return macAddress === undefined ? [] : [`-m mac --mac-source ${macAddress}`];
}

/** Returns input for `iptables-restore --noflush` that replaces `chains`. */
export function formatTable(
  table: string,
  chains: readonly string[],
  rules: readonly string[],
): string {
  return [`*${table}`, ...chains.map((name) => `:${name} - [0:0]`), ...rules, 'COMMIT', ''].join(
    '\n',
  );
}

/** Returns a shell command that inserts or appends a rule, unless it exists. */
export function ensureRule(table: string, action: '-I' | '-A', rule: string): string {
  return `iptables -w -t ${table} -C ${rule} 2>/dev/null || iptables -w -t ${table} ${action} ${rule}`;
}

/**
 * Returns a shell script that replaces the chains in `tables`, with one transaction per table. The kernel may
 * be unable to match MAC addresses, so after a failure the script retries without the rules that do so. It
 * does not retry if the node routes traffic for containers. The script sets `$code` to the exit code, and
 * `$count` to the number of rules.
 */
export function restoreScript(tables: string): string {
  const restore = (text: string): string => `iptables-restore -w -n <<'END'
${text}END
code=$?
count=${text.split('\n').filter((line) => line.startsWith('-A')).length}`;
  return `${restore(tables)}
if [ $code != 0 ] && ! ip -4 route show dev ${device} | grep -v ^default | grep -q ' via '; then
${restore(tables.replaceAll(/^.* -m mac .*\n/gm, ''))}
fi`;
}
