// Translates the delays of a node's incoming links into a shell script. iptables puts each peer's packets
// into a netfilter queue, and delay-program/main.ts releases them later. That needs no device, route or
// qdisc, and so works with rootless engines too. (iptables-extensions(8), NFQUEUE)
//
// The receiver applies the delay, so that packets in flight outlive a sender that is killed or paused.
// They wait in the raw table, before connection tracking and the rules of packet-filter.ts see them.
// Corral cannot set rules in client containers, so the node delays and limits both of their directions.
import { readFileSync } from 'node:fs';
import { findInstallation } from '../../../model/installation/installation.js';
import { macAddress } from '../../../model/plan/addresses.js';
import { healthyLinkRule } from '../../../model/runtime/runtime.js';
import type { LinkRule } from '../../../model/runtime/runtime.js';
import { clientQueues, firstQueue } from './delay-program/protocol.js';
import type { DelayRequest, QueueDelay } from './delay-program/protocol.js';
import { restoreScript } from './packet-filter.js';
import type { PeerRules } from './packet-filter.js';

/** The exit code of `delayScript` if the node cannot delay packets. The reason is on stderr. */
export const delayUnavailableCode = 4;

/** The rules between a node and the containers in `blocks`, which share one rate limit. */
export type ClientRules = Pick<PeerRules, 'in' | 'out'> & { readonly blocks: readonly string[] };

type DelayedPeer = QueueDelay & { readonly peer: string };

/** `restore-rules` in docker/node has the same names. */
const chain = 'CORRAL-DELAY';
/** For the node's own packets. iptables does not let them pass a chain that matches MAC addresses. */
const outputChain = 'CORRAL-DELAY-OUT';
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
 * The program releases its packets before the rule is removed, so that new packets do not overtake
 * them. It may have failed, so its errors are ignored.
 */
const removalScript = `[ -e ${programPath} ] || exit 0
${sendFunction}
${formatRequest([])} 2>/dev/null
if iptables -w -t raw -F ${chain} 2>/dev/null; then
  iptables -w -t raw -D PREROUTING -j ${chain} 2>/dev/null
  iptables -w -t raw -X ${chain}
fi
if iptables -w -t raw -F ${outputChain} 2>/dev/null; then
  iptables -w -t raw -D OUTPUT -j ${outputChain} 2>/dev/null
  iptables -w -t raw -X ${outputChain}
fi
${formatRequest('stop')} 2>/dev/null
rm -f ${programPath} ${socketPath} ${logPath}`;

/**
 * Returns an idempotent shell script that sets all delays that a node applies. The script
 * contains the program, so it also works in the image of an older release.
 */
export function delayScript(
  rules: readonly PeerRules[],
  clients: ClientRules,
  getProgram: () => string,
): string {
  const peers = rules.flatMap(({ peer, in: rule }): DelayedPeer[] => {
    if (rule === undefined || !isDelayed(rule)) return [];
    const queue = firstQueue + Number(peer.split('.').at(-1));
    return [{ peer, queue, delayMs: rule.delayMs, jitterMs: rule.jitterMs }];
  });
  const clientDelays = listClientDelays(clients);
  if (peers.length === 0 && clientDelays.length === 0) return removalScript;
  const byAddress = [
    // The reset that refuses a connection gets lost if it is queued.
    ...(clients.in?.refuse === true
      ? [`-A ${outputChain} -p tcp --tcp-flags RST RST -j RETURN`]
      : []),
    ...peers.map(({ peer, queue }) => queueRule(`-s ${peer}/32`, queue)),
    ...clientDelays.flatMap(({ queue }) =>
      clients.blocks.flatMap((block) => clientQueueRules(block, queue)),
    ),
  ];
  const byMacAddress = peers.map(({ peer, queue }) =>
    queueRule(`-m mac --mac-source ${macAddress(peer)}`, queue),
  );
  // The jump comes last, because a released packet skips the rest of the table.
  return `command -v perl >/dev/null || { echo 'perl is not installed' >&2; exit ${delayUnavailableCode}; }
[ -S ${socketPath} ] || cat >${programPath} <<'END-OF-PROGRAM'
${getProgram()}
END-OF-PROGRAM
${sendFunction}
${formatRequest([...peers, ...clientDelays])} || { code=$?; cat ${logPath} >&2; exit $code; }
${restoreScript(formatTable([...byAddress, ...byMacAddress]), formatTable(byAddress))}
[ $code = 0 ] || exit ${delayUnavailableCode}
iptables -w -t raw -C OUTPUT -j ${outputChain} 2>/dev/null || iptables -w -t raw -A OUTPUT -j ${outputChain} || exit 1
iptables -w -t raw -C PREROUTING -j ${chain} 2>/dev/null || iptables -w -t raw -A PREROUTING -j ${chain}`;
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

/** The outgoing packets of containers inside the node pass `chain`, and not `outputChain`. */
function clientQueueRules(block: string, queue: number): readonly string[] {
  return queue === clientQueues.in
    ? [queueRule(`-s ${block}`, queue)]
    : [chain, outputChain].map((name) => queueRule(`-d ${block}`, queue, name));
}

function formatRequest(request: DelayRequest): string {
  return `send '${JSON.stringify(request)}'`;
}

/** With `--queue-bypass`, a rule that outlives the program does not cut the link. */
function queueRule(match: string, queue: number, chainName = chain): string {
  return `-A ${chainName} ${match} -j NFQUEUE --queue-num ${queue} --queue-bypass`;
}

function formatTable(lines: readonly string[]): string {
  return ['*raw', `:${chain} - [0:0]`, `:${outputChain} - [0:0]`, ...lines, 'COMMIT', ''].join(
    '\n',
  );
}
