// Relays debugger connections from ports of 127.0.0.1 to the Node inspectors of a cluster's programs.
// `corral dev` prints only the relays' addresses, so that the daemon sees the traffic and knows which
// programs are paused at a breakpoint.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { InspectorAccess } from '../../model/runtime/runtime.js';
import { httpProbe } from '../../model/store-adapters/http-probe.js';
import type { Debuggers } from '../rollout/environment.js';
import { isInspectorOnNode, nameInspector } from './inspector-targets.js';

export type Inspector = {
  /** The name of a node, or `discovery`. */
  readonly node: string;
  /** HOST:PORT, for Chrome and VS Code. */
  readonly address: string;
  /** The WebSocket URL for the Chrome DevTools Protocol. It changes when the program restarts. */
  readonly url: string;
};

const host = '127.0.0.1';
/** Chrome and .vscode/launch.json look for an inspector on this port. */
const firstPort = 9229;
const portCount = 300;
const probeTimeoutMs = 20_000;
/**
 * How long, and how often, `describe` probes the inspector of a service. Unlike the store, a service such as
 * fleetd counts as started before it has opened its inspector.
 */
const [serviceStartTimeoutMs, probeIntervalMs] = [15_000, 200];
/** How long a program still counts as paused after it resumes. Each step in a debugger resumes it for a moment. */
const resumeGraceMs = 1_000;
/**
 * Finds pause and resume events in the raw WebSocket stream, which Node neither masks nor compresses. The
 * same text inside a JSON string does not match, because its quotes are escaped there.
 */
const pauseEventPattern = /\{"method":"Debugger\.(paused|resumed)"/g;
const pauseEventLengthMax = 32;

export class InspectorRelays implements Debuggers {
  readonly #clock: Clock;
  /** The open relays, keyed by the name that `nameInspector` returns. */
  readonly #relays = new Map<string, Relay>();
  readonly #pauseListeners = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Opens and closes relays to match `targets`. A relay that stays keeps its port. */
  async update(targets: ReadonlyMap<string, InspectorAccess>): Promise<void> {
    for (const [node, relay] of this.#relays) {
      if (targets.has(node)) continue;
      relay.close();
      this.#relays.delete(node);
    }
    for (const [node, access] of targets) {
      if (this.#relays.has(node)) continue;
      const relay = new Relay(access, this.#clock, () => {
        for (const listener of this.#pauseListeners) listener();
      });
      await relay.listen();
      if (this.#isClosed) relay.close();
      else this.#relays.set(node, relay);
    }
  }

  /**
   * Returns the inspectors of `nodes`, and warns about each one that does not respond, for example because
   * its node is down. If no inspector responds, throws as `describe` does.
   */
  async describeAll(
    nodes: readonly string[],
    warn: (text: string) => void,
    unit?: string,
  ): Promise<readonly Inspector[]> {
    const results = await Promise.allSettled(nodes.map((node) => this.describe(node, unit)));
    const inspectors = results.flatMap((result) => ('value' in result ? result.value : []));
    for (const result of results) {
      if (result.status === 'fulfilled') continue;
      if (inspectors.length === 0) throw result.reason;
      warn(errorMessage(result.reason));
    }
    return inspectors.sort((a, b) => a.address.localeCompare(b.address));
  }

  /**
   * Returns the address and the URL of a program's inspector. Throws ClusterError E_FAILED if the inspector
   * does not respond.
   */
  async describe(node: string, unit?: string): Promise<Inspector> {
    const name = nameInspector(node, unit);
    const address = this.#relays.get(name)?.address;
    const deadline = this.#clock.now() + (name === node ? 0 : serviceStartTimeoutMs);
    while (address !== undefined) {
      const response = await httpProbe(`http://${address}/json/list`, {
        timeoutMs: probeTimeoutMs,
      });
      const url = response ? /"(ws:[^"]+)"/.exec(response.body)?.[1] : undefined;
      if (url !== undefined) return { node, address, url };
      if (this.#isClosed || this.#clock.now() >= deadline) break;
      await this.#clock.sleep(probeIntervalMs);
    }
    throw new ClusterError('E_FAILED', `${node} has the code, but its inspector does not respond`, {
      remedies: ['corral dev --reset  # then try again'],
    });
  }

  listPaused(): readonly string[] {
    return [...this.#relays].filter(([, relay]) => relay.isPaused).map(([node]) => node);
  }

  whileDetached<T>(node: string, work: () => Promise<T>, unit?: string): Promise<T> {
    const isAffected = (name: string): boolean =>
      unit === undefined ? isInspectorOnNode(name, node) : name === nameInspector(node, unit);
    return [...this.#relays]
      .filter(([name]) => isAffected(name))
      .reduce(
        (inner, [, relay]) =>
          () =>
            relay.whileDetached(inner),
        work,
      )();
  }

  /** Keeps all programs running until `work` ends, by disconnecting each debugger that has paused one. */
  async whileResumed<T>(work: () => Promise<T>, warn: (text: string) => void): Promise<T> {
    const resumeAll = (): void => {
      for (const [node, relay] of this.#relays)
        if (relay.resume()) warn(`${node} was paused: its debugger has been disconnected`);
    };
    resumeAll();
    this.#pauseListeners.add(resumeAll);
    try {
      return await work();
    } finally {
      this.#pauseListeners.delete(resumeAll);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const relay of this.#relays.values()) relay.close();
    this.#relays.clear();
  }
}

class Relay {
  address = '';
  readonly #access: InspectorAccess;
  readonly #clock: Clock;
  readonly #onPause: () => void;
  readonly #server: Server = createServer({ noDelay: true }, (client) => this.#serve(client));
  readonly #clients = new Set<Socket>();
  readonly #pausedClients = new Set<Socket>();
  #resumedAt = -Infinity;
  #detachCount = 0;

  constructor(access: InspectorAccess, clock: Clock, onPause: () => void) {
    this.#access = access;
    this.#clock = clock;
    this.#onPause = onPause;
  }

  get isPaused(): boolean {
    return this.#pausedClients.size > 0 || this.#clock.now() - this.#resumedAt < resumeGraceMs;
  }

  /** Listens on the first free port, starting at `firstPort`. */
  async listen(): Promise<void> {
    for (let port = firstPort; this.address === ''; port++) {
      try {
        await once(this.#server.listen({ host, port }), 'listening');
        this.address = `${host}:${port}`;
      } catch (error) {
        if (systemErrorCode(error) !== 'EADDRINUSE' || port >= firstPort + portCount) throw error;
      }
    }
    // Ignore later server errors, so that a failed accept does not crash the daemon.
    this.#server.on('error', () => undefined);
  }

  async whileDetached<T>(work: () => Promise<T>): Promise<T> {
    this.#detachCount += 1;
    this.#disconnect();
    try {
      return await work();
    } finally {
      this.#detachCount -= 1;
    }
  }

  /** Resumes the program by disconnecting the debuggers that keep it paused. Returns whether there were any. */
  resume(): boolean {
    const clients = [...this.#pausedClients];
    this.#pausedClients.clear();
    this.#resumedAt = -Infinity;
    for (const client of clients) client.destroy();
    return clients.length > 0;
  }

  close(): void {
    this.#server.close();
    this.#disconnect();
  }

  #disconnect(): void {
    for (const client of this.#clients) client.destroy();
  }

  #serve(client: Socket): void {
    client.on('error', () => undefined);
    if (this.#detachCount > 0) {
      client.destroy();
      return;
    }
    const [input, output] = [new PassThrough(), new PassThrough()];
    this.#clients.add(client);
    client.on('close', () => {
      this.#clients.delete(client);
      this.#setPaused(client, false);
      // End the inspector's input, which makes it resume the program.
      input.end();
      output.unpipe(client).resume();
    });
    client.pipe(input);
    output.pipe(client);
    let tail = '';
    output.on('data', (chunk: Buffer) => {
      const text = `${tail}${chunk.toString('latin1')}`;
      tail = text.slice(-pauseEventLengthMax);
      const event = [...text.matchAll(pauseEventPattern)].at(-1)?.[1];
      if (event !== undefined && !client.destroyed) this.#setPaused(client, event === 'paused');
    });
    // If forwarding fails, for example because the node is down, the debugger just sees its connection close.
    const finish = (): void => {
      this.#setPaused(client, false);
      output.end();
    };
    this.#access.forward(input, output).then(finish, finish);
  }

  #setPaused(client: Socket, isPaused: boolean): void {
    if (isPaused) {
      this.#pausedClients.add(client);
      this.#onPause();
    } else if (this.#pausedClients.delete(client)) this.#resumedAt = this.#clock.now();
  }
}
