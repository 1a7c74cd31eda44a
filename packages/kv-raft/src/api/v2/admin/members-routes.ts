// Handlers for /v2/members: list, add, remove and update. See members_api.md in the etcd 2.3
// documentation.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorMessage } from '@corral/kit';
import { parseUrl, readBody } from '@corral/server-kit';
import type {
  Backend,
  Member,
  MemberOutcome,
  MemberRejection,
} from '../../../member/common/backend.js';
import type { RootAuthorizer } from '../../../auth/authorizer.js';
import { requireRoot } from '../auth/auth-routes.js';
import { goJsonError } from '../encoding/json-error.js';
import { getFieldIgnoringCase, toGoJson } from '../encoding/json.js';
import { failureText, sendMessage, sendMethodNotAllowed, sendText } from '../http/responses.js';
import type { V3Routes } from '../http/v3-service.js';

const jsonBytesMax = 1024 * 1024;

type MembersOptions = {
  readonly backend: Backend;
  readonly gate: RootAuthorizer;
  readonly v3?: V3Routes | undefined;
};

export async function handleMembers(
  { backend, gate, v3 }: MembersOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
): Promise<void> {
  const { method } = request;
  const subpath = path.slice('/v2/members'.length).replace(/^\//, '');
  const isChange = method === 'POST' || method === 'PUT' || method === 'DELETE';
  if (isChange && v3 !== undefined && !(await awaitReadBarrier(backend, response))) return;
  if (isChange && !(await requireRoot(gate, request, response))) return;
  switch (method) {
    case 'GET':
      handleGet(backend, response, subpath);
      break;
    case 'POST': {
      const urls = await readPeerUrls(backend, request, response);
      if (urls === undefined) return;
      const outcome = await backend.addMember(urls);
      if (outcome.ok) sendJson(response, backend, 201, `${renderMember(outcome.member)}\n`);
      else sendRejection(response, backend, outcome.refusal, '');
      break;
    }
    case 'PUT': {
      const id = parseMemberId(backend, response, subpath);
      if (id === undefined) return;
      const urls = await readPeerUrls(backend, request, response);
      if (urls === undefined) return;
      sendChangeResult(response, backend, await backend.updateMember(id, urls), id, 'update');
      break;
    }
    case 'DELETE': {
      const id = parseMemberId(backend, response, subpath);
      if (id === undefined) return;
      sendChangeResult(response, backend, await backend.removeMember(id), id, 'remove');
      break;
    }
    default:
      sendMethodNotAllowed(response, 'GET,POST,DELETE,PUT');
  }
}

/**
 * Waits until this member has caught up with the leader, because a lagging member may not know yet
 * that v3 auth is enabled. On failure, sends an error response and returns false.
 */
async function awaitReadBarrier(backend: Backend, response: ServerResponse): Promise<boolean> {
  let outcome = await backend.readBarrierV3();
  // Retry once, because v2 clients do not expect a leader election to fail a membership change.
  if (!outcome.ok && outcome.failure === 'E_RAFT_LEADER_CHANGED') {
    outcome = await backend.readBarrierV3();
  }
  if (!outcome.ok) sendMessage(response, backend.clusterId, 500, failureText(outcome.failure));
  return outcome.ok;
}

function renderMember(member: Member): string {
  return toGoJson({
    id: member.id,
    name: member.name,
    peerURLs: member.peerUrls,
    clientURLs: member.clientUrls,
  });
}

function handleGet(backend: Backend, response: ServerResponse, subpath: string): void {
  if (subpath === '') {
    const members = backend.members().map(renderMember);
    sendJson(response, backend, 200, `{"members":[${members.join(',')}]}\n`);
  } else if (subpath === 'leader') {
    const leader = backend.leader();
    if (leader === undefined) sendMessage(response, backend.clusterId, 503, 'During election');
    else sendJson(response, backend, 200, `${renderMember(leader)}\n`);
  } else {
    sendMessage(response, backend.clusterId, 404, 'Not found');
  }
}

function sendChangeResult(
  response: ServerResponse,
  backend: Backend,
  outcome: MemberOutcome,
  memberId: string,
  change: 'update' | 'remove',
): void {
  if (!outcome.ok) {
    sendRejection(response, backend, outcome.refusal, memberId, change);
    return;
  }
  response.writeHead(204, ['X-Etcd-Cluster-Id', backend.clusterId]);
  response.end();
}

/** Reads the peer URLs from the JSON body. If it is invalid, sends an error response and returns undefined. */
async function readPeerUrls(
  backend: Backend,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<readonly string[] | undefined> {
  // Strip parameters such as `charset=utf-8`. As in etcd 3, the media type is lowercased only if
  // the header has parameters.
  const header = request.headers['content-type'] ?? '';
  const semicolon = header.indexOf(';');
  const type = semicolon < 0 ? header : header.slice(0, semicolon).trim().toLowerCase();
  const body = await readBody(request, jsonBytesMax);
  if (type !== 'application/json') {
    const message = `Bad Content-Type ${type}, accept application/json`;
    sendMessage(response, backend.clusterId, 415, message);
    return undefined;
  }
  if (body === undefined) {
    sendMessage(response, backend.clusterId, 413, `the body is larger than ${jsonBytesMax} bytes`);
    return undefined;
  }
  try {
    return parsePeerUrlsField(parseJson(body.toString('utf8')));
  } catch (error) {
    sendMessage(response, backend.clusterId, 400, errorMessage(error));
    return undefined;
  }
}

/** Parses JSON, and throws with the error message of Go's decoder. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(goJsonError(text), { cause: error });
  }
}

function parsePeerUrlsField(parsed: unknown): readonly string[] {
  const peerURLs = getFieldIgnoringCase(parsed, 'peerURLs') ?? [];
  if (!Array.isArray(peerURLs) || !peerURLs.every((url) => typeof url === 'string')) {
    throw new Error(
      'json: "peerURLs" must be a list of strings: {"peerURLs":["http://host:port"]}',
    );
  }
  if (peerURLs.length === 0) throw new Error('no valid URLs given');
  return peerURLs.map((url) => parseUrl(url.trim())).sort();
}

function sendRejection(
  response: ServerResponse,
  backend: Backend,
  rejection: MemberRejection,
  memberId: string,
  change?: 'update' | 'remove',
): void {
  switch (rejection.kind) {
    case 'id-exists':
      sendMessage(response, backend.clusterId, 409, 'etcdserver: ID exists');
      break;
    case 'peer-url-exists':
      sendMessage(response, backend.clusterId, 409, 'etcdserver: peerURL exists');
      break;
    case 'not-found':
      sendMessage(response, backend.clusterId, 404, `No such member: ${memberId}`);
      break;
    case 'removed':
      if (change === 'remove') {
        sendMessage(response, backend.clusterId, 410, `Member permanently removed: ${memberId}`);
      } else {
        sendMessage(response, backend.clusterId, 500, `Member permanently removed: ${memberId}`);
      }
      break;
    case 'learner':
      // Only v3 requests can be rejected for this reason.
      sendMessage(response, backend.clusterId, 500, `learner: ${rejection.problem}`);
      break;
    case 'unsafe':
    case 'unhealthy':
      sendMessage(response, backend.clusterId, 500, rejection.reason);
      break;
    case 'failed':
      sendMessage(response, backend.clusterId, 500, failureText(rejection.failure));
      break;
    default:
      rejection satisfies never;
  }
}

function sendJson(response: ServerResponse, backend: Backend, status: number, body: string): void {
  const headers = ['Content-Type', 'application/json', 'X-Etcd-Cluster-Id', backend.clusterId];
  sendText(response, status, headers, body);
}

/**
 * Parses a hexadecimal member ID and strips leading zeros. If it is invalid, sends an error
 * response and returns undefined.
 */
function parseMemberId(
  backend: Backend,
  response: ServerResponse,
  text: string,
): string | undefined {
  if (text === '') {
    sendMethodNotAllowed(response, undefined, ['X-Etcd-Cluster-Id', backend.clusterId]);
    return undefined;
  }
  if (!/^[0-9a-fA-F]{1,16}$/.test(text)) {
    sendMessage(response, backend.clusterId, 404, `No such member: ${text}`);
    return undefined;
  }
  return text.toLowerCase().replace(/^0+(?=.)/, '');
}
