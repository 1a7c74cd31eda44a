// A client for `corral check run --client`, in the protocol of release 3ea2a4fa. Do not adapt it to a later
// version: it stands for the clients that users have written. It crashes on a request that breaks the protocol.
//
//   node client.mjs [OP...]    responds to these optional requests with "unsupported"
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';

const unsupportedOps = process.argv.slice(2);
const integerFields = new Map([
  ['setup', []],
  ['add', ['value']],
  ['read', []],
  ['read-copy', []],
  ['write', ['value']],
  ['cas', ['expected', 'value']],
]);
const loggedLines = new Set();
let firstNode;
let writeCount = 0;

for await (const line of createInterface(process.stdin)) {
  const request = JSON.parse(line);
  firstNode ??= request.node;
  assert.equal(request.node, firstNode);
  const response = await respond(request);
  const logLine = `handled ${request.op}: ${response.type}\n`;
  if (!loggedLines.has(logLine)) process.stderr.write(logLine);
  loggedLines.add(logLine);
  process.stdout.write(`${JSON.stringify({ id: request.id, ...response })}\n`);
}

/** @param {{ op: string, node: string, addresses: Record<string, Record<string, string>>, [field: string]: unknown }} request */
async function respond({ node, addresses, ...request }) {
  const { op, key } = request;
  const fields = integerFields.get(op);
  if (fields === undefined || unsupportedOps.includes(op)) return { type: 'unsupported' };
  for (const field of ['id', ...fields]) assert(Number.isInteger(request[field]), field);
  if (op === 'write' || op === 'cas') assert.equal(typeof key, 'string');
  assert.match(addresses[node]?.['8000'] ?? '', /^[\d.]+:\d+$/);

  // Some writes fail, and some take effect with an unknown outcome, so that every run has both responses.
  const writeNumber = op === 'add' || op === 'write' ? ++writeCount % 10 : undefined;
  if (writeNumber === 2) return { type: 'fail', error: 'the client dropped the request' };
  // The service does not replicate, so all requests go to w1.
  const url = `http://${addresses['w1']?.['8000']}/${encodeURIComponent(JSON.stringify(request))}`;
  try {
    const value = await (await fetch(url)).json();
    if (writeNumber === 3) return { type: 'unknown' };
    return op.startsWith('read') || op === 'cas' ? { type: 'ok', value } : { type: 'ok' };
  } catch (error) {
    return { type: 'unknown', error: String(error) };
  }
}
