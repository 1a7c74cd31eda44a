// Translates the delays of a node's incoming links into a shell script. iptables puts each peer's packets
// into a netfilter queue, and delay-program/main.ts releases them later. That needs no device, route or
// qdisc, and so works with rootless engines too. (iptables-extensions(8), NFQUEUE)
//
// The receiver applies the delay, so that packets in flight outlive a sender that is killed or paused.
// They wait in the raw table, before connection tracking and the rules of packet-filter.ts see them.
// Corral cannot set rules in client containers, so the node delays and limits both of their directions.
// Packets to them wait in the mangle table's POSTROUTING chain, when they have left their socket (detour.ts).
import { readFileSync } from 'node:fs';
import { findInstallation } from '../../../model/installation/installation.js';
import { healthyLinkRule } from '../../../model/runtime/runtime.js';
import type { LinkRule } from '../../../model/runtime/runtime.js';
import { clientQueues, firstQueue } from './delay-program/protocol.js';
import type { DelayRequest, QueueDelay } from './delay-program/protocol.js';
import { addDetourScript, removeDetourScript, returnDevice } from './detour.js';
import {
  device,
  ensureRule,
  formatTable,
  marks,
  matchConnections,
  matchMacAddress,
  restoreScript,
} from './netfilter.js';
import type { PeerRules } from './netfilter.js';

/** The exit code of `delayScript` if the node cannot delay packets. The reason is on stderr. */
export const delayUnavailableCode = 4;

/**
 * The link rules between a node and its clients: the containers in the CIDR `blocks`, and the programs on the
 * host that connect to the node's `host.ports`. These clients share one rate limit.
 */
export type ClientRules = Pick<PeerRules, 'in' | 'out'> & {
  readonly blocks: readonly string[];
  readonly host: { readonly address: string; readonly ports: readonly number[] };
};

type DelayedPeer = QueueDelay & { readonly rules: PeerRules };

/**
 * The iptables chain that queues the packets to delay. The `restore-rules` script in docker/node uses the
 * same chain names.
 */
const chain = 'CORRAL-DELAY';
/** The chain that marks the node's own packets, so that they take the route from detour.ts. */
const outputChain = 'CORRAL-DELAY-OUT';
/**
 * The jumps from built-in chains to the delay chains, as [table, action, built-in chain, target]. A jump that
 * leads to a queue is appended (-A), because a packet skips the rest of the table when it is released.
 */
const jumps = [
  ['filter', '-I', 'FORWARD', chain],
  ['raw', '-A', 'PREROUTING', chain],
  ['mangle', '-A', 'POSTROUTING', chain],
  ['mangle', '-A', 'OUTPUT', outputChain],
] as const;
const programPath = '/run/corral-delay.cjs';
const socketPath = '/run/corral-delay.sock';
const logPath = '/run/corral-delay.log';

/**
 * A shell function that sends a request to the delay program, and starts the program if it is not
 * running. Node cannot open a netlink socket, but Perl can, and every Debian system has it (perl-base).
 * Perl also creates the listener, so that the request waits in it while Node starts.
 */
const sendFunction = `send() { perl -MSocket -e '
sub unavailable { print STDERR @_; exit ${delayUnavailableCode} }
my $address = pack_sockaddr_un("${socketPath}");
socket(CLIENT, AF_UNIX, SOCK_STREAM, 0);
unless (connect(CLIENT, $address)) {
  my ($AF_NETLINK, $NETLINK_NETFILTER, $SOL_NETLINK, $NETLINK_NO_ENOBUFS, $SO_RCVBUFFORCE) = (16, 12, 270, 5, 33);
  $^F = 100; # The program inherits the sockets that are opened from here on.
  socket(NETLINK, $AF_NETLINK, SOCK_RAW, $NETLINK_NETFILTER) or unavailable("cannot open a netlink socket: $!");
  setsockopt(NETLINK, $SOL_NETLINK, $NETLINK_NO_ENOBUFS, 1);
  setsockopt(NETLINK, SOL_SOCKET, $SO_RCVBUFFORCE, 1 << 24) or setsockopt(NETLINK, SOL_SOCKET, SO_RCVBUF, 1 << 24);
  unlink "${socketPath}";
  socket(LISTENER, AF_UNIX, SOCK_STREAM, 0) && bind(LISTENER, $address) && listen(LISTENER, 8) or die "$!";
  unless (fork // die "$!") {
    open(STDIN, "</dev/null"); open(STDOUT, ">${logPath}"); open(STDERR, ">&STDOUT");
    exec "setsid", "/usr/bin/node", "${programPath}", fileno(NETLINK), fileno(LISTENER) or die "$!";
  }
  close LISTENER;
  connect(CLIENT, $address);
}
send(CLIENT, "$ARGV[0]\\n", MSG_NOSIGNAL);
my $response = <CLIENT> // exit 1;
$response eq "ok\\n" or unavailable($response);
' "$1"; }`;

/**
 * A script that removes all delays, and stops the delay program. The program releases its packets before the
 * iptables rules are removed, so that new packets do not overtake them. Errors of the requests are ignored,
 * because the program may have failed.
 */
const removalScript = `[ -e ${programPath} ] || exit 0
${sendFunction}
${formatRequest([])} 2>/dev/null
remove_chain() { iptables -w -t $1 -F $3 && { iptables -w -t $1 -D $2 -j $3; iptables -w -t $1 -X $3; }; } 2>/dev/null
${jumps
  .toReversed()
  .map(([table, , parent, name]) => `remove_chain ${table} ${parent} ${name}`)
  .join('\n')}
# An earlier release may have left this chain.
remove_chain raw OUTPUT ${outputChain}
${formatRequest('stop')} 2>/dev/null
${removeDetourScript}
rm -f ${programPath} ${socketPath} ${logPath}`;

/**
 * A script that sets up the detour (see detour.ts), and exempts the returning packets from connection
 * tracking. The exemption may fail on a kernel without the CT target. That is tolerated, because tracking a
 * packet twice disturbs only connections with NAT.
 */
const detourScript = `iptables -w -t raw -I ${chain} -i ${returnDevice} -j CT --notrack 2>/dev/null
${addDetourScript} || exit ${delayUnavailableCode}`;

/**
 * Returns an idempotent shell script that sets all delays that a node applies. The script
 * contains the program, so it also works in the image of an older release.
 */
export function delayScript(
  rules: readonly PeerRules[],
  clients: ClientRules,
  getProgram: () => string,
): string {
  const peers = rules.flatMap((peerRules): DelayedPeer[] => {
    const { peer, in: rule } = peerRules;
    if (rule === undefined || !isDelayed(rule)) return [];
    const queue = firstQueue + Number(peer.split('.').at(-1));
    return [{ rules: peerRules, queue, delayMs: rule.delayMs, jitterMs: rule.jitterMs }];
  });
  const clientDelays = listClientDelays(clients);
  if (peers.length === 0 && clientDelays.length === 0) return removalScript;
  return `command -v perl >/dev/null || { echo 'perl is not installed' >&2; exit ${delayUnavailableCode}; }
[ -S ${socketPath} ] || cat >${programPath} <<'END-OF-PROGRAM'
${getProgram()}
END-OF-PROGRAM
${sendFunction}
${formatRequest([...peers.map(({ rules: _rules, ...delay }) => delay), ...clientDelays])} || { code=$?; cat ${logPath} >&2; exit $code; }
${restoreScript(delayTables(peers, clients))}
[ $code = 0 ] || exit ${delayUnavailableCode}
${jumps.map(([table, action, parent, name]) => `${ensureRule(table, action, `${parent} -j ${name}`)} || exit 1`).join('\n')}
${clientDelays.some(({ queue }) => queue === clientQueues.out) ? detourScript : ''}`;
}

export function isDelayed({ delayMs, jitterMs }: LinkRule = healthyLinkRule): boolean {
  return delayMs > 0 || jitterMs > 0;
}

/** Returns the bundle of delay-program/main.ts. */
export function readDelayProgram(): string {
  return readFileSync(findInstallation().delayProgram, 'utf8');
}

function listClientDelays(clients: ClientRules): readonly QueueDelay[] {
  return (['in', 'out'] as const).flatMap((direction) => {
    const rule = clients[direction] ?? healthyLinkRule;
    const { delayMs, jitterMs, bytesPerSecond } = rule;
    if (!isDelayed(rule) && bytesPerSecond === undefined) return [];
    return [{ queue: clientQueues[direction], delayMs, jitterMs, bytesPerSecond }];
  });
}

function delayTables(peers: readonly DelayedPeer[], clients: ClientRules): string {
  const queues = listClientDelays(clients).map(({ queue }) => queue);
  const clientRules = (matches: readonly string[], queue: number): readonly string[] =>
    queues.includes(queue) ? matches.map((match) => queueRule(match, queue)) : [];
  const { blocks, host } = clients;
  const senders = [
    ...blocks.map((block) => `-s ${block}`),
    ...host.ports.map((port) => `-s ${host.address} -p tcp --dport ${port}`),
  ];
  const receivers = [
    ...blocks.map((block) => `-d ${block}`),
    ...host.ports.map((port) => `-d ${host.address} ${matchConnections(host.address, port)}`),
  ];
  // A packet that returns from the detour is not tracked, so only its port identifies it.
  const detouredToHost = host.ports.map(
    (port) => `-d ${host.address} -p tcp --sport ${port} -m conntrack --ctstate UNTRACKED`,
  );
  const detoured = queues.includes(clientQueues.out) ? receivers : [];
  return [
    formatTable('filter', [chain], [`-A ${chain} -i ${returnDevice} -j ACCEPT`]),
    formatTable(
      'raw',
      [chain],
      [
        ...peers.map(({ rules, queue }) => queueRule(`-s ${rules.peer}/32`, queue)),
        ...clientRules(senders, clientQueues.in),
        ...peers.flatMap(({ rules, queue }) =>
          matchMacAddress(rules).map((match) => queueRule(match, queue)),
        ),
      ],
    ),
    formatTable(
      'mangle',
      [chain, outputChain],
      [
        // Do not delay TCP resets while connections are refused, because such a reset gets lost if it is
        // queued.
        ...(clients.in?.refuse === true
          ? [`-A ${chain} -p tcp --tcp-flags RST RST -j RETURN`]
          : []),
        ...clientRules(
          [...receivers, ...detouredToHost].map((match) => `-o ${device} ${match}`),
          clientQueues.out,
        ),
        ...detoured.map(
          (match) => `-A ${outputChain} ${match} -j MARK --set-xmark ${marks.detour}`,
        ),
      ],
    ),
  ].join('');
}

function formatRequest(request: DelayRequest): string {
  return `send '${JSON.stringify(request)}'`;
}

/**
 * Returns an iptables rule that sends the matching packets to `queue`. With `--queue-bypass`, packets still
 * pass if the delay program is no longer running.
 */
function queueRule(match: string, queue: number): string {
  return `-A ${chain} ${match} -j NFQUEUE --queue-num ${queue} --queue-bypass`;
}
