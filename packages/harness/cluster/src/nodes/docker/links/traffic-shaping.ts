// Translates a node's rate limits and delays into a tc script. Does no I/O. Each slowed peer has one
// htb class, whose ID is the last octet of the peer's address. (tc-htb(8), tc-tbf(8), tc-netem(8))
//
// Deleting a qdisc drops its packets, and TCP retransmits them only after a timeout that the slow link
// has inflated to many seconds. So a rate limit is changed in place, and its queue is drained before
// its class is deleted. That takes a tbf qdisc, because an htb class keeps waiting at its old rate.
// netem has no way to release its packets early, so a link with a delay does lose them.
import { macAddress } from '../../../model/plan/addresses.js';
import type { LinkRule } from '../../../model/runtime/runtime.js';
import { device } from './packet-filter.js';
import type { PeerRules } from './packet-filter.js';

type SlowedPeer = { readonly id: string; readonly peer: string; readonly rule: LinkRule };

/** Has a letter, so that it differs from the handles that are named after peers. */
const root = 'c0:';
const unlimitedRate = '10gbit';
const burst = '16kb';

/**
 * Returns an idempotent shell script that sets all traffic shaping of a node's outgoing packets.
 * `prefix` is the first three octets of the nodes' addresses. Once added, the root qdisc stays, because
 * replacing it drops the packets of all links for a moment. Without classes it has no effect.
 */
export function trafficScript(rules: readonly PeerRules[], prefix: string): string {
  const slowed = rules.flatMap(({ peer, out: rule }): SlowedPeer[] =>
    rule !== undefined && (rule.bytesPerSecond !== undefined || isDelayed(rule))
      ? [{ id: peer.slice(prefix.length + 1), peer, rule }]
      : [],
  );
  const throttledIds = slowed.filter(({ rule }) => !isDelayed(rule)).map(({ id }) => id);
  return `set -e
qdiscs=$(tc qdisc show dev ${device})
has_qdisc() { case $qdiscs in *"qdisc $1 "*) true ;; *) false ;; esac; }
if ! has_qdisc 'htb ${root}'; then
  tc qdisc del dev ${device} root 2>/dev/null || true
  ${slowed.length === 0 ? 'exit 0' : `tc qdisc add dev ${device} root handle ${root} htb`}
fi
set_rate() { tc qdisc replace dev ${device} parent ${root}$1 handle $1: tbf rate $2 burst ${burst} limit 4mb; }
change_rate() {
  set_rate $1 $2
  # The kernel looks at the queue again only when it gets a packet. Port 9 is the discard service.
  bash -c "echo >/dev/udp/${prefix}.$1/9" 2>/dev/null || true
}
wait_until_drained() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    tc -s class show dev ${device} classid ${root}$1 | grep -q 'backlog [1-9]' || break
    sleep 0.05
  done
}
for id in $(tc class show dev ${device} | sed -n 's/^class htb ${root}\\([0-9]*\\) .*/\\1/p'); do
  if has_qdisc "tbf $id:"; then
    case ' ${throttledIds.join(' ')} ' in *" $id "*) continue ;; esac
    change_rate $id ${unlimitedRate}
  fi
  tc filter del dev ${device} parent ${root} prio $id 2>/dev/null || true
  if has_qdisc "tbf $id:"; then wait_until_drained $id; fi
  tc class del dev ${device} classid ${root}$id
done
${slowed.map(shapePeerScript).join('\n')}`;
}

export function isDelayed({ delayMs, jitterMs }: LinkRule): boolean {
  return delayMs > 0 || jitterMs > 0;
}

function shapePeerScript({ id, peer, rule }: SlowedPeer): string {
  const { bytesPerSecond, delayMs, jitterMs } = rule;
  const rate =
    bytesPerSecond === undefined ? undefined : `${Math.max(8, Math.round(bytesPerSecond * 8))}bit`;
  const setClass = (limit?: string): string =>
    `tc class replace dev ${device} parent ${root} classid ${root}${id} htb quantum 60000 rate ` +
    (limit === undefined ? unlimitedRate : `${limit} burst ${burst} cburst ${burst}`);
  const addFilters = [`ip dst ${peer}/32`, `ether dst ${macAddress(peer)}`]
    .map(
      (match) =>
        `tc filter add dev ${device} parent ${root} protocol ip prio ${id} u32 match ${match} flowid ${root}${id}`,
    )
    .join('\n');
  if (isDelayed(rule)) {
    return `${setClass(rate)}
tc qdisc add dev ${device} parent ${root}${id} handle ${id}: netem delay ${delayMs + jitterMs / 2}ms ${jitterMs / 2}ms limit 100000
${addFilters}`;
  }
  // On a kernel without tbf, the class limits the rate.
  return `if has_qdisc 'tbf ${id}:'; then change_rate ${id} ${rate ?? unlimitedRate}; else
${setClass()}
set_rate ${id} ${rate ?? unlimitedRate} 2>/dev/null || ${setClass(rate)}
${addFilters}
fi`;
}
