// What the requests of a failed run show about a client of etcd.
import { conditionUnmet, injectedMark, outageMs } from '@corral/witness';
import type { EtcdRequestRecord, RequestFaultKind } from '@corral/witness';
import { findFaultedRequest, getOutputLines, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Signs } from '../runs/protocol.js';

/** A connection that ends carries no text, so clients find their own words for it. */
const connectionErrors = [
  injectedMark,
  // The status of gRPC, and not every use of the word.
  '(14|code =|statuscode\\.|status:|:|service) ?unavailable\\b|^unavailable:|grpcunavailable',
  'econnre(set|fused)',
  'epipe|broken pipe',
  'connection ?(was )?(reset|refused|closed|aborted|failed|dropped|error|lost)',
  '(failed|unable) to connect|could(n.t| not) connect|failure when receiving|empty reply',
  'socket (hang ?up|closed)|other side closed|remote end closed|premature close|fetch failed',
  '\\beof\\b|transport is closing|transport error|rst_stream|server stopped',
  'circuit ?breaker',
];
const outageErrors = ['no leader', 'leader changed', 'request timed out', 'deadline.?exceeded'];
const leaseError =
  /lease\b.{0,40}\b(not found|expired|invalid|revoked|gone|lost)|LeaseInvalid|session (is |has )?(expired|closed)/i;

/** A test that does not wait so much longer than without the fault cannot show that an application never recovers. */
const recoveryMs = 1_000;

const anyOf = (...words: readonly string[]): RegExp => new RegExp(words.join('|'), 'i');
const connection = anyOf(...connectionErrors);
const outage = { nature: 'outage', error: anyOf(...connectionErrors, ...outageErrors) } as const;

const natures: Readonly<Record<RequestFaultKind<'etcd'>, Signs>> = {
  'answer-lost': { nature: 'error', error: connection },
  refused: { nature: 'error', error: connection },
  'lease-expired': { nature: 'loss', error: leaseError },
  'watch-ended': { nature: 'stream', error: connection },
  'renewal-lost': { nature: 'stream', error: connection },
  'watch-compacted': { nature: 'stream', error: anyOf(...connectionErrors, 'compacted') },
  'leader-killed': outage,
  'no-leader': outage,
  unavailable: outage,
  'late-start': outage,
  overtaken: { nature: 'order' },
  'killed-before': { nature: 'order' },
  'killed-after': { nature: 'order' },
};

export function signsOf(shown: TestRun): Signs {
  const kind = shown.failure?.kind as RequestFaultKind<'etcd'>;
  const harm = ownWrite(shown) ?? lostLease(shown);
  const hasGivenUp = kind === 'leader-killed' && shown.seen.at(-1) === findFaultedRequest(shown);
  const excuse = excuseFor(shown, natures[kind].nature);
  return { ...natures[kind], ...(harm && { harm }), ...(excuse && { excuse }), hasGivenUp };
}

function excuseFor(shown: TestRun, nature: Signs['nature']): string | undefined {
  if (nature === 'order') return undefined;
  if (nature === 'error') {
    const hit = findFaultedRequest(shown);
    const writes = [hit, hit && findRetry(hit, shown)].filter((one) => one?.wrote?.length);
    // A conditional write that is applied twice has read its own first result, and so is another write.
    return writes.length === 2 && hit?.name.includes(' if ') !== true
      ? 'the retry applied the same write twice, which is a bug unless the test only counts events or revisions'
      : undefined;
  }
  const waitedMs = shown.lengthMs - (shown.baseline?.lengthMs ?? 0);
  return waitedMs < recoveryMs + (nature === 'outage' ? outageMs : 0)
    ? 'the test may have finished before the application could recover'
    : undefined;
}

function ownWrite(shown: TestRun): Signs['harm'] {
  const hit = findFaultedRequest(shown);
  if (hit?.failure !== 'answer-lost' || (hit.wrote ?? []).length === 0) return undefined;
  // A key with the client's own lease in its name, as in etcd's lock recipe, cannot be another's.
  if (hit.name.includes('{lease}')) return undefined;
  const retries = shown.seen.filter(({ failure }) => failure !== undefined).slice(1);
  const retry = retries.at(-1) ?? findRetry(hit, shown);
  if (retry?.answer !== conditionUnmet) return undefined;
  const said = 'The application mistook its own write for that of another client.';
  return { evidence: 'own-write', said };
}

function lostLease(shown: TestRun): Signs['harm'] {
  const seen: readonly EtcdRequestRecord[] = shown.seen;
  if (shown.failure?.kind !== 'lease-expired') return undefined;
  const late = seen.find(({ isAfterLeaseLoss }) => isAfterLeaseLoss === true);
  if (late !== undefined) {
    const said = `The application kept writing after it had lost its lease: ${late.text}`;
    return { evidence: 'lost-lease', said };
  }
  const isRefused = ({ sort, name, answer = '' }: EtcdRequestRecord): boolean =>
    sort === 'write' && !name.startsWith('Lease') && leaseError.test(answer);
  // Some tests have such a write refused on purpose.
  const isUsual = shown.baseline?.seen.some(isRefused) === true;
  const refused = isUsual ? undefined : seen.find(isRefused);
  if (refused === undefined || getOutputLines(shown).some((line) => leaseError.test(line)))
    return undefined;
  const said = `etcd rejected a write because its lease no longer existed, and the application did not report the error: ${refused.text}`;
  return { evidence: 'lost-lease', said };
}
