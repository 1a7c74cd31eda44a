// Decodes the request in an etcd log entry. A v2 request is stored either directly, or inside the
// wrapper that etcd 3 uses for both APIs.
import {
  MessageType,
  bool,
  id,
  inner,
  list,
  readDelimitedFields,
  text,
  uid,
  uint,
} from '@corral/v3-protocol';
import type { MessageOf } from '@corral/v3-protocol';
import type { Command } from '@corral/v2-store';
import {
  clusterVersionCommand,
  publishCommand,
  defaultCapabilities,
} from '../member/state/members.js';
import { EtcdDataError } from './errors.js';

/**
 * A decoded log entry: a v2 store command, a marker for a v3 request, or undefined if the entry
 * changes nothing.
 */
type EtcdRequest = Command | { readonly kind: 'v3' } | undefined;

const v2Request = new MessageType('Request', {
  method: text(2),
  path: text(3),
  value: text(4),
  dir: bool(5),
  prevValue: text(6),
  prevIndex: uint(7),
  /** Decoded as a list, to distinguish a missing field from false. */
  prevExist: list(bool(8)),
  expiration: id(9),
  recursive: bool(12),
  time: id(15),
  refresh: bool(17),
});
const v2Methods: readonly string[] = ['POST', 'PUT', 'DELETE', 'QGET', 'SYNC'];

/**
 * Field numbers of the requests that set cluster metadata since etcd 3.5. Earlier versions wrote it
 * under "/0" in the v2 store.
 */
const clusterFields = { setVersion: 1300, publish: 1301 } as const;
const setVersion = new MessageType('ClusterVersionSetRequest', { version: text(1) });
const attributes = new MessageType('Attributes', { name: text(1), clientUrls: list(text(2)) });
const publish = new MessageType('ClusterMemberAttrSetRequest', {
  memberId: uid(1),
  attributes: inner(2, () => attributes),
});
/**
 * The request field numbers defined up to etcd 3.7, as inclusive ranges. In order:
 * - the request ID and the v3 API
 * - the header
 * - users and roles
 * - cluster metadata, including downgrades, which change no data
 * - a probe for whether an older version can read the log
 */
const knownFields = [
  [1, 11],
  [100, 100],
  [1000, 1299],
  [1300, 1302],
  [9900, 9900],
] as const;

/** Decodes the data of a log entry. Throws EtcdDataError for a request from a newer etcd version. */
export function readEtcdRequest(data: Buffer): EtcdRequest {
  // Skip an empty entry, which a new leader appends and which holds no request.
  if (data.length === 0) return undefined;
  const fields = readDelimitedFields(data);
  // Field 2 has two meanings. In a bare v2 request, it is the method name. In etcd 3's wrapper, it
  // is the embedded v2 request. They cannot be confused, because no method name is a valid encoded
  // request.
  const field2 = fields.get(2);
  if (field2 !== undefined) {
    const isMethod = v2Methods.includes(field2.toString('latin1'));
    return toCommand(v2Request.decode(isMethod ? data : field2));
  }
  const unknownField = [...fields.keys()].find(
    (field) => !knownFields.some(([first, last]) => field >= first && field <= last),
  );
  if (unknownField !== undefined) {
    throw new EtcdDataError(
      'E_ETCD_VERSION',
      `it contains requests from a newer version of etcd (${unknownField})`,
    );
  }
  return toClusterCommand(fields) ?? { kind: 'v3' };
}

function toClusterCommand(fields: ReadonlyMap<number, Buffer>): Command | undefined {
  const version = fields.get(clusterFields.setVersion);
  if (version !== undefined) return clusterVersionCommand(setVersion.decode(version).version);
  const published = fields.get(clusterFields.publish);
  if (published === undefined) return undefined;
  const { memberId, attributes: memberAttributes } = publish.decode(published);
  const { name = '', clientUrls = [] } = memberAttributes ?? {};
  return publishCommand({
    id: memberId.toString(16),
    name,
    clientUrls,
    capabilities: defaultCapabilities,
  });
}

/** Maps a v2 request to a store operation, by the same rules as etcd. */
function toCommand(request: MessageOf<typeof v2Request>): Command | undefined {
  const { method, path, value, dir, recursive, prevIndex, refresh } = request;
  const prevExist = request.prevExist.at(-1);
  const prevValue = request.prevValue || undefined;
  const isConditional = prevValue !== undefined || prevIndex !== 0;
  const content = { path, value, dir, expiration: toEpochMs(request.expiration), refresh };
  const newNode = { ...content, value: dir ? '' : value };
  switch (method) {
    case 'POST':
      return { kind: 'create', ...newNode, unique: true };
    case 'PUT':
      if (prevExist === false) return { kind: 'create', ...newNode, unique: false };
      if (isConditional) return { kind: 'compareAndSwap', ...content, prevValue, prevIndex };
      return prevExist === true ? { kind: 'update', ...content } : { kind: 'set', ...newNode };
    case 'DELETE':
      if (isConditional) return { kind: 'compareAndDelete', path, prevValue, prevIndex };
      return { kind: 'delete', path, dir, recursive };
    case 'SYNC':
      return { kind: 'expire', now: toEpochMs(request.time) ?? 0 };
    case 'QGET':
      return undefined;
    default:
      throw new Error(`a request has the unknown method ${JSON.stringify(method)}`);
  }
}

/** Converts an etcd timestamp, which is in nanoseconds, to milliseconds. 0 means unset. */
function toEpochMs(nanoseconds: bigint): number | undefined {
  return nanoseconds === 0n ? undefined : Number(nanoseconds) / 1e6;
}
