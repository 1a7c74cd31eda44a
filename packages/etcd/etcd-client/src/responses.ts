// Parses the JSON responses of the v2 API into typed values.
import { ClientError } from './errors.js';
import type { HttpResponse } from './http-transport.js';

export type EtcdNode = {
  readonly key: string;
  readonly value: string | undefined;
  readonly dir: boolean;
  /** An RFC 3339 timestamp, exactly as the server sent it. */
  readonly expiration: string | undefined;
  /** Remaining seconds, as computed by the server. */
  readonly ttl: number | undefined;
  readonly nodes: readonly EtcdNode[];
  readonly createdIndex: number;
  readonly modifiedIndex: number;
};

export type KeyResponse = {
  readonly action: string;
  readonly node: EtcdNode;
  readonly prevNode: EtcdNode | undefined;
  /** True if the status was 201, which means that the key did not exist before. */
  readonly created: boolean;
  readonly etcdIndex: number;
  readonly raftIndex: number;
  readonly raftTerm: number;
  readonly endpoint: string;
};

type Json = Readonly<Record<string, unknown>>;

/** Parses a key response or watch event. Throws a `ClientError` with `code` if the body is neither. */
export function parseKeyResponse(
  response: HttpResponse & { readonly endpoint: string },
  code: 'E_BAD_ANSWER' | 'E_UNKNOWN_OUTCOME' = 'E_BAD_ANSWER',
): KeyResponse {
  const json = parseJson(response.body);
  if (json === undefined || typeof json['action'] !== 'string') {
    throw new ClientError(
      code,
      `${response.endpoint} responded with status ${response.status} and a body that is not ` +
        'an etcd event: ' +
        response.body.slice(0, 200),
    );
  }
  const header = (name: string): number => Number(response.headers[name] ?? 0);
  return {
    action: json['action'],
    node: parseNode(json['node']),
    prevNode: json['prevNode'] === undefined ? undefined : parseNode(json['prevNode']),
    created: response.status === 201,
    etcdIndex: header('x-etcd-index'),
    raftIndex: header('x-raft-index'),
    raftTerm: header('x-raft-term'),
    endpoint: response.endpoint,
  };
}

/** Returns undefined if the body is not a v2 error. */
export function parseError(
  response: HttpResponse,
): { errorCode: number; message: string; cause: string; index: number } | undefined {
  const json = parseJson(response.body);
  if (json === undefined || typeof json['errorCode'] !== 'number') return undefined;
  return {
    errorCode: json['errorCode'],
    message: asString(json['message']),
    cause: asString(json['cause']),
    index: Number(json['index'] ?? 0),
  };
}

/** Parses a JSON object or array. Returns undefined for any other input. */
export function parseJson(body: string): Json | undefined {
  try {
    const parsed: unknown = JSON.parse(body);
    return typeof parsed === 'object' && parsed !== null ? (parsed as Json) : undefined;
  } catch {
    return undefined;
  }
}

function parseNode(value: unknown): EtcdNode {
  const json = (value ?? {}) as Json;
  const nodes = Array.isArray(json['nodes']) ? json['nodes'].map(parseNode) : [];
  return {
    key: typeof json['key'] === 'string' ? json['key'] : '',
    value: typeof json['value'] === 'string' ? json['value'] : undefined,
    dir: json['dir'] === true,
    expiration: typeof json['expiration'] === 'string' ? json['expiration'] : undefined,
    ttl: typeof json['ttl'] === 'number' ? json['ttl'] : undefined,
    nodes,
    createdIndex: Number(json['createdIndex'] ?? 0),
    modifiedIndex: Number(json['modifiedIndex'] ?? 0),
  };
}

function asString(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
