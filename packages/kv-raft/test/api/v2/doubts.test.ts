// Requests that etcd silently misinterprets. They are rejected with -strict-requests, and otherwise
// handled as in etcd and logged.
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Doubts } from '../../../src/api/v2/doubts.js';
import { exchange, formType, get, parsed } from '../../support/exchange.js';
import type { Asked } from '../../support/exchange.js';
import { startSingleMember } from '../../support/member.js';
import type { TestMember } from '../../support/member.js';

let strict: TestMember;
let lax: TestMember;

beforeAll(async () => {
  [strict, lax] = await Promise.all([startSingleMember(['-strict-requests']), startSingleMember()]);
});
afterAll(async () => {
  await strict[Symbol.asyncDispose]();
  await lax[Symbol.asyncDispose]();
});

function put(type: string | undefined, body: string, query = ''): Asked {
  const headers = type === undefined ? {} : { 'Content-Type': type };
  return { method: 'PUT', path: `/v2/keys/doubt${query}`, headers, body };
}

const doubtful: readonly (readonly [string, Asked, number, number, string])[] = [
  [
    'a body whose content type is not a form',
    put('application/json', '{"value":"secret"}'),
    415,
    210,
    'a body of type "application/json" is ignored: send it as application/x-www-form-urlencoded',
  ],
  [
    'a body without a content type',
    put(undefined, 'value=secret'),
    415,
    210,
    'a body of type "" is ignored: send it as application/x-www-form-urlencoded',
  ],
  [
    'a misspelled query parameter',
    put(formType, 'value=secret', '?prevIndx=7'),
    400,
    209,
    'unknown parameter "prevIndx"; did you mean "prevIndex"?',
  ],
  [
    'a misspelled form parameter',
    put(formType, 'value=secret&preValue=secret'),
    400,
    209,
    'unknown parameter "preValue"; did you mean "prevValue"?',
  ],
];

describe('a suspicious request', () => {
  it.each(doubtful)(
    'is rejected with -strict-requests: %s',
    async (_what, asked, status, code, cause) => {
      const answer = await exchange(strict.url, asked);

      expect([answer.status, parsed(answer).errorCode, parsed(answer).cause]).toEqual([
        status,
        code,
        cause,
      ]);
      expect((await get(strict.url, '/v2/keys/doubt')).status).toBe(404);
    },
  );

  it('is rejected in strict mode even if the parameter resembles no known one', async () => {
    const answer = await exchange(strict.url, put(formType, 'value=a&b', '?x=1'));

    expect(parsed(answer).cause).toBe('unknown parameter "x"');
  });

  it('is handled as in etcd by default, and logged once a minute without its values', async () => {
    for (const [, asked] of [...doubtful, ...doubtful]) {
      expect([200, 201]).toContain((await exchange(lax.url, asked)).status);
    }
    await exchange(lax.url, put(formType, 'value=a&secret'));

    const said = lax.log.lines.filter(({ level }) => level === 'warn');
    expect(said.map(({ message, fields }) => [message, fields])).toEqual(
      [doubtful[0], doubtful[2]].map((one) => [
        'part of a request was ignored; use -strict-requests to reject such requests',
        { path: '/v2/keys/doubt', why: one?.[4] },
      ]),
    );
  });

  it('has only its first parameter names checked, because a form may have millions', () => {
    const log = new RecordingLog();
    const doubts = new Doubts({ strict: false, clock: new ManualClock(), logger: log });
    let read = 0;
    function* names(): Generator<string> {
      while (read < 10_000) yield `x${(read += 1)}`;
    }

    doubts.ofNames(new IncomingMessage(new Socket()), names());

    expect(read).toBeLessThan(100);
  });

  it('is not reported for an empty body, with a JSON type or a form type with a charset', async () => {
    const types = ['application/json', `${formType}; charset=utf-8`];

    const answers = await Promise.all(types.map((type) => exchange(strict.url, put(type, ''))));

    expect(answers.map(({ status }) => status).sort()).toEqual([200, 201]);
  });
});
