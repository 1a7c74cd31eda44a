// Requests that etcd silently misinterprets. They are rejected with -strict-requests, and otherwise
// handled as in etcd and logged.
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RequestLinter } from '../../../../src/api/v2/keys/request-linter.js';
import { sendRawRequest, formType, get, parseV2Response } from '../../../support/api/exchange.js';
import type { RawRequest } from '../../../support/api/exchange.js';
import { startSingleMember } from '../../../support/member.js';
import type { TestMember } from '../../../support/member.js';

let strict: TestMember;
let lenient: TestMember;

beforeAll(async () => {
  [strict, lenient] = await Promise.all([
    startSingleMember(['-strict-requests']),
    startSingleMember(),
  ]);
});
afterAll(async () => {
  await strict[Symbol.asyncDispose]();
  await lenient[Symbol.asyncDispose]();
});

function put(type: string | undefined, body: string, query = ''): RawRequest {
  const headers = type === undefined ? {} : { 'Content-Type': type };
  return { method: 'PUT', path: `/v2/keys/suspect${query}`, headers, body };
}

const suspiciousCases: readonly (readonly [string, RawRequest, number, number, string])[] = [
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
  it.each(suspiciousCases)(
    'is rejected with -strict-requests: %s',
    async (_label, request, status, code, cause) => {
      const response = await sendRawRequest(strict.url, request);

      expect([
        response.status,
        parseV2Response(response).errorCode,
        parseV2Response(response).cause,
      ]).toEqual([status, code, cause]);
      expect((await get(strict.url, '/v2/keys/suspect')).status).toBe(404);
    },
  );

  it('is rejected in strict mode even if the parameter resembles no known one', async () => {
    const response = await sendRawRequest(strict.url, put(formType, 'value=a&b', '?x=1'));

    expect(parseV2Response(response).cause).toBe('unknown parameter "x"');
  });

  it('is executed by default, and logged once a minute without its values', async () => {
    for (const [, request] of [...suspiciousCases, ...suspiciousCases]) {
      expect([200, 201]).toContain((await sendRawRequest(lenient.url, request)).status);
    }
    await sendRawRequest(lenient.url, put(formType, 'value=a&secret'));

    const warnings = lenient.log.lines.filter(({ level }) => level === 'warn');
    expect(warnings.map(({ message, fields }) => [message, fields])).toEqual(
      [suspiciousCases[0], suspiciousCases[2]].map((testCase) => [
        'part of a request was ignored; use -strict-requests to reject such requests',
        { path: '/v2/keys/suspect', why: testCase?.[4] },
      ]),
    );
  });

  it('has only a limited number of its parameter names checked', () => {
    const log = new RecordingLog();
    const suspiciousRequests = new RequestLinter({
      strict: false,
      clock: new ManualClock(),
      logger: log,
    });
    let namesRead = 0;
    function* names(): Generator<string> {
      while (namesRead < 10_000) yield `x${(namesRead += 1)}`;
    }

    suspiciousRequests.checkParamNames(new IncomingMessage(new Socket()), names());

    expect(namesRead).toBeLessThan(100);
  });

  it('is not reported if the body is empty, whatever its content type', async () => {
    const types = ['application/json', `${formType}; charset=utf-8`];

    const responses = await Promise.all(
      types.map((type) => sendRawRequest(strict.url, put(type, ''))),
    );

    expect(responses.map(({ status }) => status).sort()).toEqual([200, 201]);
  });
});
