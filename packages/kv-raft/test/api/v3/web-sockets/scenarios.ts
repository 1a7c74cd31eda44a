// WebSocket scenarios: what a client sends, and what etcd 3.6 responds.
import { WebSocketClient } from '../../../support/api/web-socket.js';
import type { OutgoingFrame } from '../../../support/api/web-socket.js';

/** A message or frame to send, followed by the expected responses. */
type Step = readonly [sent: string | OutgoingFrame, ...received: string[]];

type Scenario = readonly [label: string, path: string, ...steps: Step[]];

const rangeRequest = '{"key":"YQ=="}';
const rangeResponse =
  'text {"header":{}, "kvs":[{"key":"YQ==", "create_revision":"2", "mod_revision":"2", ' +
  '"version":"1", "value":"MQ=="}], "count":"1"}';
const watchEvent =
  'text {"result":{"header":{},"events":[{"kv":{"key":"YQ==","create_revision":"2",' +
  '"mod_revision":"2","version":"1","value":"MQ=="}}]}}';
const protocolErrorStep = (frame: OutgoingFrame, reason: string): Step => [
  frame,
  `close 1002 ${reason}`,
  'end',
];

/**
 * Each scenario has a label, a path and steps. They must run in order on a fresh cluster, because
 * later ones read earlier writes.
 */
export const scenarios: readonly Scenario[] = [
  ['a write', '/v3/kv/put', ['{"key":"YQ==","value":"MQ=="}', 'text {"header":{}}', 'end']],
  ['a read', '/v3/kv/range', [rangeRequest, rangeResponse, 'end']],
  ['a read through /v3beta', '/v3beta/kv/range', [rangeRequest, rangeResponse, 'end']],
  ['another method in the URL', '/v3/kv/range?method=GET', [rangeRequest, rangeResponse, 'end']],
  [
    'a request in several messages',
    '/v3/kv/range',
    [''],
    ['{"key":'],
    ['"YQ=="}', rangeResponse, 'end'],
  ],
  [
    'a message in several frames',
    '/v3/kv/range',
    [{ payload: '{"key":"Y', isLast: false }],
    [{ opcode: 9, payload: 'hi' }, 'pong hi'],
    [{ opcode: 0, payload: 'Q=="}' }, rangeResponse, 'end'],
  ],
  [
    'a binary message',
    '/v3/kv/range',
    [{ opcode: 2, payload: rangeRequest }, rangeResponse, 'end'],
  ],
  [
    'invalid JSON',
    '/v3/kv/range',
    [
      'x',
      `text {"code":3, "message":"invalid character 'x' looking for beginning of value"}`,
      'end',
    ],
  ],
  [
    'a rejected request',
    '/v3/kv/range',
    [
      '{"key":"YQ==","revision":100}',
      'text {"code":11, "message":"etcdserver: mvcc: required revision is a future revision"}',
      'end',
    ],
  ],
  [
    'an unknown path',
    '/v3/none',
    [{ opcode: 10, payload: '' }, 'text {"code":5, "message":"Not Found"}', 'end'],
  ],
  [
    'a watch',
    '/v3/watch',
    [
      '{"create_request":{"key":"YQ==","start_revision":1}}',
      'text {"result":{"header":{},"created":true}}',
      watchEvent,
    ],
    ['{"cancel_request":{"watch_id":0}}', 'text {"result":{"header":{},"canceled":true}}'],
    [{ opcode: 8, payload: Buffer.from([3, 232, 0x62, 0x79]) }, 'close 1000', 'end'],
  ],
  [
    'lease keep-alives',
    '/v3/lease/keepalive',
    ['{"ID":"5"}', 'text {"result":{"header":{},"ID":"5"}}'],
    ['{"ID":"6"}', 'text {"result":{"header":{},"ID":"6"}}'],
    [{ opcode: 8, payload: '' }, 'close', 'end'],
  ],
  [
    'an invalid close code',
    '/v3/watch',
    protocolErrorStep({ opcode: 8, payload: Buffer.from([3, 0xed]) }, 'bad close code 1005'),
  ],
  [
    'a frame without a mask',
    '/v3/watch',
    protocolErrorStep({ payload: rangeRequest, isMasked: false }, 'incorrect mask flag'),
  ],
  [
    'a compressed frame',
    '/v3/watch',
    protocolErrorStep({ payload: rangeRequest, reserved: 0x40 }, 'unexpected reserved bits 0x40'),
  ],
  [
    'an unknown opcode',
    '/v3/watch',
    protocolErrorStep({ opcode: 3, payload: '' }, 'unknown opcode 3'),
  ],
  [
    'a continuation frame without a message',
    '/v3/watch',
    protocolErrorStep({ opcode: 0, payload: '' }, 'continuation after final message frame'),
  ],
  [
    'a message within a message',
    '/v3/watch',
    [{ payload: ' ', isLast: false }],
    protocolErrorStep({ payload: '' }, 'message start before final message frame'),
  ],
  [
    'an oversized ping',
    '/v3/watch',
    protocolErrorStep({ opcode: 9, payload: 'x'.repeat(126) }, 'control frame length > 125'),
  ],
  [
    'a fragmented ping',
    '/v3/watch',
    protocolErrorStep({ opcode: 9, payload: 'x', isLast: false }, 'control frame not final'),
  ],
];

/**
 * Sends the steps, and returns them with the responses that actually arrived. The `header` field of
 * each response is emptied, because its IDs and revision vary.
 */
export async function runScenario(
  url: string,
  path: string,
  steps: readonly Step[],
): Promise<Step[]> {
  using client = await WebSocketClient.open(url, path);
  const transcript: Step[] = [];
  for (const [sent, ...expected] of steps) {
    client.send(sent);
    const received: string[] = [];
    while (received.length < expected.length) received.push(await client.receive());
    transcript.push([
      sent,
      ...received.map((text) => text.replace(/"header":\{[^}]*\}/, '"header":{}')),
    ]);
  }
  return transcript;
}
