// Serves the API on a Unix socket, and sends real HTTP requests to it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rawFetch } from '@corral/kit/testing';
import type { RawResponse } from '@corral/kit/testing';
import type { FastifyInstance } from 'fastify';

export class TestApi {
  readonly socket: string;
  readonly #dir: string;
  readonly #app: FastifyInstance;

  private constructor(app: FastifyInstance) {
    this.#app = app;
    this.#dir = mkdtempSync(join(tmpdir(), 'corral-fleet-api-'));
    this.socket = join(this.#dir, 'fleet.sock');
  }

  static async start(app: FastifyInstance): Promise<TestApi> {
    const api = new TestApi(app);
    await app.listen({ path: api.socket });
    return api;
  }

  request(
    method: string,
    path: string,
    options: { readonly body?: string; readonly headers?: Record<string, string | string[]> } = {},
  ): Promise<RawResponse> {
    return rawFetch('http://fleetd', { socketPath: this.socket, method, path, ...options });
  }

  async close(): Promise<void> {
    await this.#app.close();
    rmSync(this.#dir, { recursive: true, force: true });
  }
}
