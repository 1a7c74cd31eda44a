// Sends HTTP requests to fleetd, over a Unix socket or TCP.
import { Agent, request as httpRequest } from 'node:http';
import type { IncomingMessage, RequestOptions } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import {
  createHttpsAgent,
  errorMessage,
  serverIdentityOptions,
  systemErrorCode,
  unbracketHost,
} from '@corral/kit';
import type { ClientTls, DialMap } from '@corral/kit';
import { FleetError } from '../model/errors.js';

export type ApiAddress =
  | { readonly socketPath: string }
  | {
      readonly url: URL;
      readonly dialMap: DialMap;
      readonly tls: Partial<ClientTls>;
    };

export type BufferedResponse = {
  readonly status: number;
  /** The Age header, which gives the age of stale data in seconds. Undefined if the data is current. */
  readonly age: string | undefined;
  readonly body: string;
};

export class FleetApiClient {
  readonly #address: ApiAddress;
  readonly #agent: Agent;
  readonly #acceptsStale: boolean;
  readonly #trace: (text: string) => void;

  constructor(options: {
    readonly address: ApiAddress;
    readonly acceptsStale: boolean;
    /** Receives a line for every request and response. */
    readonly trace: (text: string) => void;
  }) {
    this.#address = options.address;
    this.#acceptsStale = options.acceptsStale;
    this.#trace = options.trace;
    const isSecure = 'url' in options.address && options.address.url.protocol === 'https:';
    this.#agent = isSecure ? createHttpsAgent({ keepAlive: true }) : new Agent({ keepAlive: true });
  }

  /** The address as it is shown in messages. */
  get name(): string {
    const address = this.#address;
    return 'url' in address ? address.url.href.replace(/\/$/, '') : `unix://${address.socketPath}`;
  }

  /**
   * Rejects with FleetError E_FLEET_API if there is no response. The request cannot be aborted,
   * because it is short and may be needed for cleanup after an interrupt.
   */
  async request(method: string, path: string, body?: unknown): Promise<BufferedResponse> {
    const response = await this.requestStream(method, path, { body });
    const { statusCode: status = 0, headers } = response;
    return { status, age: headers.age, body: await text(response) };
  }

  async requestStream(
    method: string,
    path: string,
    { body, signal }: { readonly body?: unknown; readonly signal?: AbortSignal } = {},
  ): Promise<IncomingMessage> {
    const payload = body === undefined ? undefined : JSON.stringify(body);
    this.#trace(`${method} ${this.name}${path}${payload === undefined ? '' : ` ${payload}`}\n`);
    try {
      const response = await this.#send({ method, path, signal }, payload);
      this.#trace(`${response.statusCode ?? 0} ${response.statusMessage ?? ''}\n`);
      return response;
    } catch (error) {
      signal?.throwIfAborted();
      const message = `cannot reach fleetd at ${this.name}: ${describeConnectError(error)}`;
      throw new FleetError('E_FLEET_API', message, { cause: error });
    }
  }

  #send(options: RequestOptions, body: string | undefined): Promise<IncomingMessage> {
    const address = this.#address;
    const headers: Record<string, string | number> = {
      Host: 'url' in address ? address.url.host : 'localhost',
    };
    if (this.#acceptsStale) headers['Cache-Control'] = 'max-stale';
    if (body !== undefined) {
      headers['Content-Type'] = 'application/json';
      headers['Content-Length'] = Buffer.byteLength(body);
    }
    return new Promise((resolve, reject) => {
      const request = this.#createRequest({ ...options, headers, agent: this.#agent });
      request.once('error', reject);
      request.once('response', resolve);
      request.end(body);
    });
  }

  #createRequest(options: RequestOptions): ReturnType<typeof httpRequest> {
    const address = this.#address;
    if ('socketPath' in address) return httpRequest({ ...options, ...address });
    const { url, dialMap, tls } = address;
    const hostname = unbracketHost(url.hostname);
    const base = url.pathname.replace(/\/$/, '');
    const { ca, cert, key, ciphers } = tls;
    const requestOptions = {
      ...options,
      path: `${base}${options.path ?? ''}`,
      host: dialMap(hostname),
      port: url.port,
    };
    if (url.protocol === 'http:') return httpRequest(requestOptions);
    return httpsRequest({
      ...requestOptions,
      ca: [...(ca ?? [])],
      cert,
      key,
      ciphers,
      ...serverIdentityOptions(hostname),
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}

function describeConnectError(error: unknown): string {
  const hint = 'Is fleetd running there? Specify another address with --endpoint';
  switch (systemErrorCode(error)) {
    case 'ENOENT':
      return `the socket does not exist. ${hint}`;
    case 'ECONNREFUSED':
      return `connection refused. ${hint}`;
    case 'EACCES':
      return 'permission denied on its socket. Use sudo';
    default:
      return errorMessage(error);
  }
}
