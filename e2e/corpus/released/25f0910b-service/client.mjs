// A client for `corral check run --client`, with the features of release 25f0910b. Do not adapt it to a later
// version: it stands for the clients that users have written.
//
//   node client.mjs             uses a service that keeps its data
//   node client.mjs volatile    uses a service whose nodes lose their data when they restart
//   node client.mjs manual      uses a service whose nodes need a recovery command after a restart
import { createInterface } from 'node:readline';

/** @typedef {Record<string, Record<string, string>>} Addresses */

const [mode] = process.argv.slice(2);

for await (const line of createInterface(process.stdin)) {
  const request = JSON.parse(line);
  const response = await respond(request).catch((error) => ({
    type: 'unknown',
    error: String(error),
  }));
  process.stdout.write(`${JSON.stringify({ id: request.id, ...response })}\n`);
}

/** @param {{ op: string, node: string, addresses: Addresses, value?: number }} request */
async function respond({ op, node, addresses, value }) {
  // The order differs from that of the names, so a check that ignores the primary hits other nodes.
  const nodes = ['w2', 'w3', 'w1'];
  const readAll = () => nodes.map((name) => send(addresses, name));
  switch (op) {
    case 'setup':
      return { type: 'ok', features: ['repeatable-read', 'primary'] };
    case 'primary': {
      const results = await Promise.allSettled(readAll());
      const primary = nodes.find((_, i) => results[i]?.status === 'fulfilled');
      // The first node that responds is the primary. The node w1 never knows it.
      return { type: 'ok', value: node === 'w1' ? null : (primary ?? null) };
    }
    case 'add':
      await send(addresses, node, value);
      return { type: 'ok' };
    case 'read':
    case 'read-copy':
      return { type: 'ok', value: (await Promise.all(readAll())).flat() };
    default:
      return { type: 'unsupported' };
  }
}

/**
 * Adds `id` if there is one, and returns the node's IDs.
 * @param {Addresses} addresses
 * @param {string} node
 * @param {number} [id]
 * @returns {Promise<number[]>}
 */
async function send(addresses, node, id) {
  const response = await fetch(`http://${addresses[node]?.['8000']}/${id ?? ''}`);
  const { inFile, inMemory, needsRepair } = JSON.parse(await response.text());
  if (mode === 'manual' && needsRepair) throw new Error(`${node} needs a repair`);
  return mode === 'volatile' ? inMemory : inFile;
}
