// Translates a node's link rules into iptables chains, for cuts, packet loss and refused connections.
// Does no I/O. The script sets all the node's rules, so it is idempotent.
//
// No fault relies on the filter table's FORWARD chain. Whenever the node's Docker daemon starts or
// creates a network, it inserts rules at the top of that chain that accept its containers' packets.
import {
  chain,
  ensureRule,
  formatTable,
  inboundChain,
  marks,
  matchConnections,
  matchMacAddress,
  restoreScript,
  toPeerCidr,
} from './netfilter.js';
import type { PeerRules } from './netfilter.js';
import { lossRules } from './packet-loss.js';

const jumps = {
  filter: [`INPUT -j ${inboundChain}`, `OUTPUT -j ${chain}`],
  nat: [`PREROUTING -j ${inboundChain}`],
  mangle: [`PREROUTING -j ${inboundChain}`, `POSTROUTING -j ${chain}`],
};

/** Returns a shell script that installs the iptables chains and verifies that all rules are in place. */
export function filterScript(rules: readonly PeerRules[], nodeAddress: string): string {
  const addJumps = Object.entries(jumps).flatMap(([table, tableJumps]) =>
    tableJumps.map((jump) => `${ensureRule(table, '-I', jump)} || exit 1`),
  );
  return `${restoreScript(filterTables(rules, nodeAddress))}
[ $code = 0 ] || exit 1
${addJumps.join('\n')}
[ "$(iptables-save | grep -cE -- '^-A (${chain}|${inboundChain}) ')" = $count ] || exit 2`;
}

/**
 * Returns all of a node's rules as input for `iptables-restore --noflush`.
 *
 * A cut drops packets on both nodes. Dropping at the sender lets a connection resume at once when the
 * cut is healed. Dropping at the receiver keeps the cut in place if the sender loses its rules.
 *
 * To refuse connections, the receiver marks the peer's packets, because a mark survives the
 * decapsulation of VXLAN. It redirects each marked SYN to itself, and responds with a TCP reset.
 */
export function filterTables(rules: readonly PeerRules[], nodeAddress: string): string {
  const cuts = [
    ...rules
      .filter(({ out }) => out?.cut === true)
      .map((rule) => `-A ${chain} -d ${matchPeer(rule)}`),
    ...rules.filter((rule) => rule.in?.cut === true).flatMap(matchSender),
  ].map((match) => `${match} -j DROP`);
  const refusedSenders = rules.filter((rule) => rule.in?.refuse === true).flatMap(matchSender);
  const marked =
    refusedSenders.length === 0 ? [] : [`-A ${inboundChain} -m mark --mark ${marks.refused}`];
  const chains = [chain, inboundChain];
  return [
    // Put the rules for cuts and refused senders in the filter table as well as in the mangle table, because
    // `restore-rules` in older node images preserves Corral's rules only in the filter table.
    formatTable('filter', chains, [
      ...cuts,
      ...[...refusedSenders, ...marked].map(
        (match) => `${match} -p tcp --syn -j REJECT --reject-with tcp-reset`,
      ),
    ]),
    formatTable(
      'nat',
      [inboundChain],
      marked.map((match) => `${match} -p tcp --syn -j DNAT --to-destination ${nodeAddress}`),
    ),
    formatTable('mangle', chains, [
      ...cuts,
      ...refusedSenders.map((match) => `${match} -j MARK --set-xmark ${marks.refused}`),
      ...lossRules(rules, nodeAddress),
    ]),
  ].join('');
}

function matchSender(rule: PeerRules): readonly string[] {
  const matches = [`-s ${matchPeer(rule)}`, ...matchMacAddress(rule)];
  return matches.map((match) => `-A ${inboundChain} ${match}`);
}

function matchPeer(rule: PeerRules): string {
  const { peer, port } = rule;
  return port === undefined
    ? toPeerCidr(rule)
    : `${toPeerCidr(rule)} ${matchConnections(peer, port)}`;
}
