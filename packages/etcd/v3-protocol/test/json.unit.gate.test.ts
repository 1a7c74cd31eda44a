import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  JsonError,
  compare,
  failures,
  keyValue,
  leaseGrantRequest,
  leaseKeepAliveRequest,
  member,
  memberAddRequest,
  putRequest,
  rangeRequest,
  rangeResponse,
  readJson,
  readJsonMessages,
  readJsonResult,
  txnRequest,
  watchResponse,
  writeJson,
  writeJsonFailure,
  writeJsonResult,
  writeJsonStreamFailure,
} from '../src/index.js';
import type { MessageType } from '../src/index.js';
import { arbitraryMessage } from './support/arbitrary.js';
import { messageTypes } from './support/message-types.js';

describe.each(messageTypes)('$name', (type) => {
  it('round-trips through JSON, as a whole and in chunks', async () => {
    const inputs = fc.tuple(
      fc.array(arbitraryMessage(type), { maxLength: 3 }),
      fc.integer({ min: 1, max: 50 }),
    );
    await fc.assert(
      fc.property(inputs, ([messages, chunkLength]) => {
        const texts = messages.map((message) => writeJson(type, message));
        expect(texts.map((text) => readJson(type, text))).toEqual(messages);

        const body = Buffer.from(texts.join('\n'));
        const reader = readJsonMessages(type);
        const decoded = [];
        for (let offset = 0; offset < body.length; offset += chunkLength) {
          decoded.push(...reader.push(body.subarray(offset, offset + chunkLength)));
        }
        reader.end();
        expect(decoded).toEqual(messages);
      }),
    );
  });
});

describe('JSON encoding', () => {
  it('uses the .proto field names and omits zero values', () => {
    const header = { clusterId: 11_131_296_019_258_106_784n, memberId: 5n, revision: 56 };
    const kv = { key: 'a', createRevision: 6, modRevision: 11, version: 2, value: '3' };
    expect(writeJson(rangeResponse, { header, kvs: [kv], more: false, count: 1 })).toBe(
      '{"header":{"cluster_id":"11131296019258106784", "member_id":"5", "revision":"56"}, ' +
        '"kvs":[{"key":"YQ==", "create_revision":"6", "mod_revision":"11", "version":"2", "value":"Mw=="}], ' +
        '"count":"1"}',
    );
  });

  it("includes an event's type only for a deletion", () => {
    const events = [{ kv: { key: 'a' } }, { type: 1, kv: { key: 'a' } }] as const;
    expect(writeJsonResult(watchResponse, { events })).toBe(
      '{"result":{"events":[{"kv":{"key":"YQ=="}},{"type":"DELETE","kv":{"key":"YQ=="}}]}}\n',
    );
  });

  it('includes the target field of a Compare even if it is zero', () => {
    expect(writeJson(compare, { key: 'a' })).toBe('{"key":"YQ==", "version":"0"}');
  });

  it('escapes strings as Go does', () => {
    const name = '<é&"\u2028>';
    expect(writeJson(member, { name })).toBe('{"name":"<é&\\"\u2028>"}');
    expect(writeJsonResult(member, { name })).toBe(
      `${String.raw`{"result":{"name":"\u003cé\u0026\"\u2028\u003e"}}`}\n`,
    );
  });

  it('encodes the error of a call or a stream', () => {
    expect(writeJsonFailure(failures.emptyKey)).toBe(
      '{"code":3, "message":"etcdserver: key is not provided"}',
    );
    expect(writeJsonStreamFailure(failures.noLeader)).toBe(
      '{"error":{"code":14,"message":"etcdserver: no leader"}}\n',
    );
  });
});

describe('JSON decoding', () => {
  it('accepts snake and camel case names, numbers as strings, and enums by name or number', () => {
    const request =
      '{"key":"YQ==","rangeEnd":"Yg==","sort_order":"DESCEND","sortTarget":4,"limit":"7"}';
    expect(readJson(rangeRequest, request)).toMatchObject({
      key: 'a',
      rangeEnd: 'b',
      sortOrder: 2,
      sortTarget: 4,
      limit: 7,
    });
  });

  it('reads 64-bit IDs exactly, and integers in exponent form', () => {
    const body = '{"ID":7587862094993023501,"TTL":"1.0e1"}';
    expect(readJson(leaseGrantRequest, body)).toEqual({ id: 7_587_862_094_993_023_501n, ttl: 10 });
  });

  it('treats null and unknown fields as absent, and an empty body as all zeros', () => {
    const zeros = readJson(putRequest, '');
    expect(readJson(putRequest, '{"key":null,"foo":{"bar":[1,"{"]}}')).toEqual(zeros);
  });

  it('accepts both base64 alphabets, with or without padding, and line breaks', () => {
    const keys = ['+/+/', '-_-_', 'YQ', 'YWI', 'YWI=', 'YW\\nI=\\n\\n\\n'];
    const bytes = keys.map((key) => readJson(putRequest, `{"key":"${key}"}`).key);
    expect(bytes).toEqual(['\u00fb\u00ff\u00bf', '\u00fb\u00ff\u00bf', 'a', 'ab', 'ab', 'ab']);
  });

  it('maps an unknown enum name to the first value', () => {
    expect(readJson(rangeRequest, '{"sort_order":"UP","sortTarget":"MOD"}')).toMatchObject({
      sortOrder: 0,
      sortTarget: 3,
    });
  });

  it('ignores whatever follows the first message', () => {
    expect(readJson(putRequest, '{"key":"YQ=="} {"key":"Yg=="} x').key).toBe('a');
  });

  // Recorded from etcd 3.5.30, which has the same gateway as 3.6. The space after "proto:" is
  // non-breaking.
  it.each([
    [putRequest, '{"key":"Zm9v="}', '(line 1:8): invalid value for bytes field key: "Zm9v="'],
    [putRequest, '{"key":5}', '(line 1:8): invalid value for bytes field key: 5'],
    [putRequest, '{"key":{"a":1}}', '(line 1:8): invalid value for bytes field key: {'],
    [putRequest, '[]', 'syntax error (line 1:1): unexpected token ['],
    [putRequest, ' null', 'syntax error (line 1:1): unexpected token null'],
    [rangeRequest, '{"limit":"x"}', '(line 1:10): invalid value for int64 field limit: "x"'],
    [rangeRequest, '{"limit":1.5}', '(line 1:10): invalid value for int64 field limit: 1.5'],
    [
      rangeRequest,
      '  \n {"key":"YQ==",\n  "limit":"1 "}',
      '(line 2:11): invalid value for int64 field limit: "1 "',
    ],
    [
      rangeRequest,
      '{"keys_only":"true"}',
      '(line 1:14): invalid value for bool field keysOnly: "true"',
    ],
    [
      rangeRequest,
      '{"sort_order":true}',
      '(line 1:15): invalid value for enum field sortOrder: true',
    ],
    [rangeRequest, '{"limit":null,"limit":1}', '(line 1:15): duplicate field "limit"'],
    [rangeRequest, '{"rangeEnd":"","range_end":""}', '(line 1:16): duplicate field "range_end"'],
    [
      txnRequest,
      '{"success":[{"request_put":{},"request_range":{}}]}',
      '(line 1:31): error parsing "request_range", oneof etcdserverpb.RequestOp.request is already set',
    ],
    [txnRequest, '{"success":[null]}', 'syntax error (line 1:13): unexpected token null'],
    [txnRequest, '{"success":{}}', 'syntax error (line 1:12): unexpected token {'],
    [
      memberAddRequest,
      '{"peerURLs":["http://a:1",null]}',
      '(line 1:27): invalid value for string field peerURLs: null',
    ],
    [
      member,
      String.raw`{"name":"\ud800abcdefgh"}`,
      'syntax error (line 1:9): invalid escape code "abcdef" in string',
    ],
    [member, String.raw`{"name":"\ud800"}`, 'unexpected EOF'],
    [member, String.raw`{"x":["\udc00"]}`, 'unexpected EOF'],
    [
      member,
      String.raw`{"x":"\\\\\ud800","name":"a"}`,
      String.raw`syntax error (line 1:6): invalid escape code "\",\"nam" in string`,
    ],
    [
      member,
      Buffer.from('{"name":"ab\u00ff"}', 'latin1'),
      'syntax error (line 1:9): invalid UTF-8 in string',
    ],
    [
      member,
      Buffer.from('{"x":"ab\u00ff"}', 'latin1'),
      'syntax error (line 1:6): invalid UTF-8 in string',
    ],
  ] as const)('rejects JSON that does not match the message %o: %s (%s)', (type, body, message) => {
    const read = (): unknown => readJson(type as MessageType<object>, body);
    expect(read).toThrow(new JsonError(`proto:\u00a0${message}`));
  });

  it.each(['-1', '1e-1', '0.5', '1e999', '18446744073709551616', '"1e20"', '"01"', '""', '" 1"'])(
    'rejects %s as a uint64',
    (number) => {
      expect(() => readJson(member, `{"ID":${number}}`)).toThrow(
        /invalid value for uint64 field ID/,
      );
    },
  );

  it.each([
    ['-0', 0n],
    ['10e-1', 1n],
    ['"0.5e1"', 5n],
    ['18446744073709551615', 2n ** 64n - 1n],
  ])('parses %s as %s', (number, id) => {
    expect(readJson(member, `{"ID":${number}}`).id).toBe(id);
  });

  it.each([
    // A syntax error takes precedence over an invalid field value.
    ['{"key":5,}', "invalid character '}' looking for beginning of object key string"],
    ['{"key":"YQ==",}', "invalid character '}' looking for beginning of object key string"],
    ['{key:1}', "invalid character 'k' looking for beginning of object key string"],
    ['{"key":"YQ=="', 'unexpected EOF'],
    ['{"key":"YQ', 'unexpected EOF'],
    ['{"key" "YQ=="}', `invalid character '"' after object key`],
    ['{"key":"YQ==" "b":1}', `invalid character '"' after object key:value pair`],
    ['{"key":tru}', "invalid character '}' in literal true (expecting 'e')"],
    ['{"key":01}', "invalid character '1' after object key:value pair"],
    [String.raw`{"key":"\x"}`, "invalid character 'x' in string escape code"],
    ['x', "invalid character 'x' looking for beginning of value"],
  ])('reports the syntax error in %s: %s', (body, message) => {
    expect(() => readJson(putRequest, body)).toThrow(new JsonError(message));
  });

  it('throws only JsonError for arbitrary text', async () => {
    const characters = fc.constantFrom(
      ...'{}[]":,\\ \n\'0e-+.ntrufalsé'.split(''),
      '"key"',
      '"YQ=="',
      '\u0000',
    );
    await fc.assert(
      fc.property(fc.array(characters, { maxLength: 30 }), (tokens) => {
        const text = tokens.join('');
        try {
          readJson(putRequest, text);
        } catch (error) {
          expect(error).toBeInstanceOf(JsonError);
        }
      }),
    );
  });

  it.each(['[', '{"x":', '{"success":['])('rejects excessive nesting of %s', (opening) => {
    const deeplyNested = `{"x":${opening.repeat(100_000)}`;
    expect(() => readJson(putRequest, deeplyNested)).toThrow('exceeded max depth');
  });
});

describe("a stream's error line", () => {
  it.each([
    '{"error":{"code":14,"message":"etcdserver: no leader"}}',
    '{"error":{"grpc_code":14,"http_code":503,"message":"etcdserver: no leader"}}',
  ])('is decoded in the formats of etcd 3.6 and 3.4: %s', (line) => {
    expect(readJsonResult(watchResponse, line)).toEqual({ failure: failures.noLeader });
  });
});

describe('incremental JSON decoding', () => {
  it('returns each message as soon as it is complete', () => {
    const reader = readJsonMessages(leaseKeepAliveRequest);
    expect(reader.push('{"ID":"5')).toEqual([]);
    expect(reader.push('"}\n{"ID":"6"}{')).toEqual([{ id: 5n }, { id: 6n }]);
    expect(reader.push('}')).toEqual([{ id: 0n }]);
    reader.end();
  });

  it('throws on invalid JSON immediately, and on a truncated message when the body ends', () => {
    const errorMessage = "invalid character 'x' looking for beginning of value";
    expect(() => readJsonMessages(keyValue).push(' x')).toThrow(errorMessage);
    const trailingGarbageReader = readJsonMessages(keyValue);
    expect(trailingGarbageReader.push('{} x')).toHaveLength(1);
    expect(() => trailingGarbageReader.push('{}')).toThrow(errorMessage);
    const reader = readJsonMessages(keyValue);
    reader.push('{"key":');
    expect(() => reader.end()).toThrow('unexpected EOF');
  });
});
