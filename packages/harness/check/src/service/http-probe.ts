// Sends the GET requests of a probe to the published address of a node.
import { request } from 'node:http';
import { ClusterError, errorMessage, escapeControls, truncateAtWord } from '@corral/kit';

export type HttpProbe = {
  readonly url: URL;
  /** The name of a service or a node, in lowercase. */
  readonly host: string;
  /** The port in the container. */
  readonly port: number;
};

/** One probe on one replica. */
export type ProbeEndpoint = {
  readonly probe: HttpProbe;
  readonly node: string;
  /** The published `address:port`. */
  readonly address: string;
  readonly hostHeader: string;
};

export type ProbeResponse = {
  readonly status: number;
  /** Set for a status from 300 to 399. It has no host or query, which often differ between requests. */
  readonly redirectPath?: string;
};

/** A response with a status of 400 or more. */
export class StatusError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const quotedLengthMax = 160;

/** Throws `ClusterError` E_USAGE. */
export function parseProbe(text: string): HttpProbe {
  const url = URL.parse(text);
  if (url?.protocol !== 'http:')
    throw new ClusterError(
      'E_USAGE',
      `--probe needs a URL that starts with http://, not "${text}"`,
      {
        remedies: ["name a service and its container's port, as in --probe http://web:8080/orders"],
      },
    );
  return { url, host: url.hostname, port: Number(url.port || 80) };
}

/** Omits a password, because reports are shared. */
export function formatProbe({ url }: HttpProbe): string {
  return `${url.origin}${url.pathname}${url.search}`;
}

/**
 * Resolves once a response with a status below 400 has been received in full. Each request has a connection of its own,
 * so that no fault is hidden or prolonged by an old one. It follows no redirect, which could leave the cluster.
 */
export function sendProbe(
  { probe, address, hostHeader }: ProbeEndpoint,
  signal: AbortSignal,
): Promise<ProbeResponse> {
  const { url } = probe;
  const [hostname, port] = address.split(':');
  return new Promise((resolve, reject) => {
    const prefix = `GET ${formatProbe(probe)}`;
    const fail = (error: unknown): void => reject(new Error(`${prefix}: ${errorMessage(error)}`));
    const options = { hostname, port, headers: { host: hostHeader }, agent: false, signal };
    const outgoing = request(url, options, (response) => {
      const { statusCode: status = 0, headers } = response;
      let body = '';
      response.setEncoding('utf8').on('error', fail);
      response.on('data', (text: string) => {
        if (body.length < 10 * quotedLengthMax) body += text;
      });
      response.on('end', () => {
        if (status < 300) resolve({ status });
        else if (status < 400) resolve({ status, redirectPath: toPath(headers.location, url) });
        else reject(new StatusError(status, `${prefix}: status ${status}${quote(body)}`));
      });
    });
    outgoing.on('error', fail).end();
  });
}

function toPath(location: string | undefined, base: URL): string {
  return location === undefined ? '' : (URL.parse(location, base.href)?.pathname ?? '');
}

function quote(body: string): string {
  const text = body
    .replaceAll(/<head>[^]*<\/head>|<[^>]*>/gi, ' ')
    .replaceAll(/\s+/g, ' ')
    .trim();
  return text === '' ? '' : ` (${escapeControls(truncateAtWord(text, quotedLengthMax))})`;
}
