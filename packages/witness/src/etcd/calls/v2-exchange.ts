// Observes a v2 keys API request and, if it is a watch, its events.
import { oneKey } from '../../names/key-ranges.js';
import type { KeyRange } from '../../names/key-ranges.js';
import { refusalOf } from '../names/v3-answers.js';
import { Phrase } from '../../names/phrase.js';
import type { Entry } from '../../run/entry.js';
import type { Verdict } from '../../run/run.js';
import type { EtcdRun } from '../run/run.js';
import { conditionUnmet } from '../names/seen.js';
import type { Sort } from '../../names/seen.js';
import { BoundedBody } from './bounded-body.js';
import { Lines } from './exchange.js';
import type { Exchange, RequestLine } from './exchange.js';
import { readable } from '../../machine/readable.js';

type Answer = {
  readonly action?: string;
  readonly node?: { readonly key?: string };
  readonly errorCode?: number;
  readonly message?: string;
  readonly cause?: string;
};

const keysPath = '/v2/keys';
/** The v2 error codes for a failed precondition on a key's value, index or existence. */
const unmet: ReadonlySet<number> = new Set([101, 105]);

export class V2Exchange implements Exchange {
  readonly rewrite = undefined;
  readonly #line: RequestLine;
  readonly #run: EtcdRun;
  readonly #key: string;
  readonly #body = new BoundedBody();
  readonly #lines = new Lines();
  #entry: Entry | undefined;
  #isWatch = false;

  constructor(line: RequestLine, run: EtcdRun) {
    this.#line = line;
    this.#run = run;
    this.#key = bytesOfPath(line.url.pathname.slice(keysPath.length + 1));
  }

  request(body: Buffer, isLast: boolean): Verdict | undefined {
    const { searchParams } = this.#line.url;
    // Watches are tracked even while the run is idle, because later events are named after their
    // watch request.
    if (this.#run.isIdle && searchParams.get('wait') !== 'true') return undefined;
    this.#body.push(body);
    const text = isLast ? this.#body.take() : undefined;
    if (text === undefined) return undefined;
    const form = new URLSearchParams(text);
    const words = new URLSearchParams([...searchParams, ...form]);
    const { method } = this.#line;
    this.#isWatch = method === 'GET' && words.get('wait') === 'true';
    const sort: Sort = this.#isWatch
      ? 'watch'
      : method === 'GET' || method === 'HEAD'
        ? 'read'
        : 'write';
    const phrase = this.#phrase(this.#isWatch ? 'Watch' : method).say(conditionOf(words));
    const isLocal = this.#isWatch || (sort === 'read' && words.get('quorum') !== 'true');
    const [entry, verdict] = this.#run.pass({
      phrase,
      sort,
      need: isLocal ? undefined : 'leader',
      asker: this.#line,
      isV2: true,
      keys: [this.#range],
    });
    this.#entry = entry;
    return verdict;
  }

  response(status: number, body: Buffer, isLast: boolean): Verdict | undefined {
    const entry = this.#entry;
    if (entry === undefined) return undefined;
    if (this.#isWatch && status === 200) entry.answer = 'watching';
    let verdict: Verdict | undefined;
    for (const line of this.#lines.read(body, isLast)) {
      const answer = parsed(line);
      if (this.#isWatch && answer.action !== undefined) verdict = this.#event(answer) ?? verdict;
      else entry.answer = answerOf(this.#line.method, answer);
    }
    const isRead = entry.sort === 'read' && (status === 200 || status === 404);
    if (isLast && isRead) this.#run.read(entry, this.#line);
    if (isLast && status < 300) {
      entry.answer ??= 'answered';
      if (entry.sort === 'write') return this.#run.written(entry, [this.#range]);
    }
    if (isLast) this.#run.settled(entry);
    return verdict;
  }

  #event({ action = '', node }: Answer): Verdict | undefined {
    const phrase = this.#phrase('Watch').say(`: ${action} `);
    phrase.key(bytesOfPath(node?.key?.slice(1) ?? ''));
    const [entry, verdict] = this.#run.pass({
      phrase,
      sort: 'event',
      asker: this.#line,
      isV2: true,
    });
    if (verdict === undefined) entry.answer = 'delivered';
    return verdict;
  }

  /** The key with `/v2/keys` as a prefix, because v2 and v3 have separate keyspaces. */
  get #range(): KeyRange {
    return oneKey(`${keysPath}/${this.#key}`);
  }

  #phrase(verb: string): Phrase {
    return new Phrase().say(`${verb} ${keysPath}/`).key(this.#key);
  }
}

function conditionOf(words: URLSearchParams): string {
  const conditions: string[] = [];
  if (words.has('prevExist')) {
    conditions.push(words.get('prevExist') === 'true' ? 'exists' : 'does not exist');
  }
  if (words.has('prevIndex')) conditions.push('is unchanged');
  if (words.has('prevValue')) conditions.push('has the same value');
  return conditions.length === 0 ? '' : ` if it ${conditions.join(' and ')}`;
}

function answerOf(method: string, { errorCode, message = '', cause = '' }: Answer): string {
  if (errorCode === undefined) return method === 'GET' ? 'found' : 'taken';
  if (errorCode === 100) return 'no such key';
  return unmet.has(errorCode) ? conditionUnmet : refusalOf(`${message} (${cause})`);
}

function bytesOfPath(path: string): string {
  return Buffer.from(readable(() => decodeURIComponent(path)) ?? path).toString('latin1');
}

function parsed(line: string): Answer {
  return readable(() => JSON.parse(line) as Answer) ?? { errorCode: 0, message: line };
}
