// A relay on a node between flanneld and etcd. It can delay flanneld's writes, so that a story decides
// what happens between a read and the write that is based on it.
import type { Cluster } from 'corral/vitest';
import { pollNodes } from '../../../support/helpers.js';
import { runScript } from './machines.js';

const port = 4100;
export const gateUrl = `http://127.0.0.1:${port}`;

/** Writes wait while the first file exists. The relay creates the second when a write waits. */
const [holdFile, heldFile] = ['/run/gate-hold', '/run/gate-held'];

const program = `
const { existsSync, writeFileSync } = require('fs');
const { createServer, request } = require('http');
createServer(async (incoming, outgoing) => {
  const { method, url: path, headers, socket } = incoming;
  if (method !== 'GET' && existsSync('${holdFile}')) {
    writeFileSync('${heldFile}', '');
    while (existsSync('${holdFile}')) await new Promise((resolve) => setTimeout(resolve, 20));
    if (socket.destroyed) return;
  }
  const forwarded = request({ host: process.argv[2], port: 2379, method, path, headers, agent: false });
  forwarded.on('response', (response) => response.pipe(outgoing.writeHead(response.statusCode, response.headers)));
  forwarded.on('error', () => socket.destroy());
  outgoing.on('close', () => forwarded.destroy());
  incoming.pipe(forwarded);
}).listen(${port}, '127.0.0.1');`;

export class WriteGates {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async start(node: string): Promise<void> {
    const script = `cat >/run/gate.cjs <<'END'${program}\nEND
      . /etc/environment
      systemd-run --unit gate --collect node /run/gate.cjs $COREOS_PRIVATE_IPV4`;
    await runScript(this.#cluster, node, script);
  }

  /** Breaks flanneld's connections, and discards the writes that wait. */
  async stop(node: string): Promise<void> {
    await runScript(this.#cluster, node, `systemctl stop gate && rm -f ${holdFile} ${heldFile}`);
  }

  async hold(node: string): Promise<void> {
    await runScript(this.#cluster, node, `touch ${holdFile}`);
  }

  async waitForHeldWrite(node: string): Promise<void> {
    const check = async (): Promise<string | undefined> =>
      (await runScript(this.#cluster, node, `ls ${heldFile} || true`)) || undefined;
    await pollNodes(`flanneld on ${node} to write a lease`, check, 45_000);
  }

  async release(node: string): Promise<void> {
    await runScript(this.#cluster, node, `rm ${holdFile} ${heldFile}`);
  }
}
