// Handlers for /v2/auth: users, roles and enabling auth. See auth_api.md in the etcd 2.3 documentation.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Logger } from '@corral/kit';
import { readBody } from '@corral/server-kit';
import type { AuthManager, ChangeResult } from './auth-changes.js';
import { roleBody } from '../../../auth/auth-data.js';
import type { Role, User } from '../../../auth/auth-data.js';
import type { Authorizer, RootAuthorizer } from '../../../auth/authorizer.js';
import type { Backend } from '../../../member/common/backend.js';
import { hasNoPatterns, parseRoleBody, parseUserBody } from './auth-body.js';
import { toGoJson } from '../encoding/json.js';
import { failureText, sendMessage, sendMethodNotAllowed, sendText } from '../http/responses.js';
import { identifySender } from '../http/sender.js';

export type AuthRouteOptions = {
  readonly backend: Backend;
  readonly gate: Authorizer;
  readonly changes: AuthManager;
  readonly logger: Logger;
};

/** A request that has passed routing and authorization. */
type RequestContext = AuthRouteOptions & {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The user or role name in the path; empty for other resources. */
  readonly name: string;
};
type Handler = (context: RequestContext) => Promise<void> | void;
type Resource = { readonly allow: string; readonly methods: ReadonlyMap<string, Handler> };

const bodyBytesMax = 1024 * 1024;
const unauthorizedMessage = 'Insufficient credentials';

const resources: Readonly<Record<'enable' | 'users' | 'user' | 'roles' | 'role', Resource>> = {
  enable: defineResource({ GET: getAuthStatus, PUT: enable, DELETE: disable }),
  users: defineResource({ GET: listUsers }),
  user: defineResource({ GET: getUser, PUT: putUser, DELETE: deleteUser }),
  roles: defineResource({ GET: listRoles }),
  role: defineResource({ GET: getRole, PUT: putRole, DELETE: deleteRole }),
};

/** Handles a request under /v2/auth, or returns false if no route matches. `path` must be decoded and canonical. */
export async function handleAuth(
  options: AuthRouteOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
): Promise<boolean> {
  const { backend, gate } = options;
  const [kind = '', name = '', ...extraSegments] = path.slice('/v2/auth/'.length).split('/');
  const isEnablePath = path === '/v2/auth/enable';
  if (!isEnablePath && kind !== 'users' && kind !== 'roles') return false;
  if (!supportsAuth(backend.versions.cluster)) {
    const message = 'Not capable of accessing auth feature during rolling upgrades.';
    sendMessage(response, undefined, 500, message);
    return true;
  }
  if (extraSegments.some((segment) => segment !== '')) {
    sendMessage(response, undefined, 400, 'Invalid path');
    return true;
  }
  const itemResource = kind === 'users' ? 'user' : 'role';
  const { allow, methods } =
    resources[
      isEnablePath ? 'enable' : name !== '' ? itemResource : kind === 'users' ? 'users' : 'roles'
    ];
  const handler = methods.get(request.method ?? '');
  if (handler === undefined) {
    sendMethodNotAllowed(response, allow);
    return true;
  }
  const isPublic = isEnablePath && request.method === 'GET';
  if (!isPublic && !(await requireRoot(gate, request, response))) return true;
  await handler({ ...options, request, response, name: isEnablePath ? '' : name });
  return true;
}

/** Returns true if the sender is root or auth is disabled. Otherwise sends an error response. */
export async function requireRoot(
  gate: RootAuthorizer,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<boolean> {
  if (!gate.enabled) return true;
  const decision = await gate.isRoot(request.headers.authorization, identifySender(request));
  if (decision === 'refused') sendMessage(response, undefined, 401, unauthorizedMessage);
  if (decision === 'busy') {
    sendMessage(response, undefined, 503, failureText('E_RAFT_TOO_MANY_REQUESTS'));
  }
  return decision === 'allowed';
}

function defineResource(methods: Readonly<Record<string, Handler>>): Resource {
  return { allow: Object.keys(methods).join(','), methods: new Map(Object.entries(methods)) };
}

/**
 * Returns whether the cluster version supports auth, which was added in 2.1. An older member would
 * let unauthorized requests through.
 */
function supportsAuth(clusterVersion: string | undefined): boolean {
  const [major = 0, minor = 0] = (clusterVersion ?? '0.0').split('.').map(Number);
  return major > 2 || (major === 2 && minor >= 1);
}

function getAuthStatus({ backend, response }: RequestContext): void {
  sendJson(response, backend, 200, { enabled: backend.auth.enabled });
}

async function enable(context: RequestContext): Promise<void> {
  sendEmptyResult(context, await context.changes.enable(), 'auth was enabled');
}

async function disable(context: RequestContext): Promise<void> {
  sendEmptyResult(context, await context.changes.disable(), 'auth was disabled');
}

function listUsers({ backend, response }: RequestContext): void {
  const { auth } = backend;
  const users = auth.userNames().flatMap((name) => auth.user(name)?.value ?? []);
  const bodies = users.map((user) => userBody(backend, user));
  sendJson(response, backend, 200, { users: bodies.length === 0 ? null : bodies });
}

function getUser({ backend, response, name }: RequestContext): void {
  const user = backend.auth.user(name)?.value;
  if (user === undefined) {
    sendMessage(response, backend.clusterId, 404, `auth: User ${name} does not exist.`);
  } else {
    sendJson(response, backend, 200, userBody(backend, user));
  }
}

async function putUser(context: RequestContext): Promise<void> {
  const { backend, changes, response, name } = context;
  const text = await readText(context);
  if (text === undefined) return;
  const body = parseUserBody(text);
  if (body === undefined) {
    sendMessage(response, backend.clusterId, 400, 'Invalid JSON in request body.');
    return;
  }
  if (body.user !== name) {
    const message = 'User JSON name does not match the name in the URL';
    sendMessage(response, backend.clusterId, 400, message);
    return;
  }
  const hasRoles = (body.roles ?? []).length > 0;
  const hasGrantOrRevoke = body.grant.length > 0 || body.revoke.length > 0;
  if (hasGrantOrRevoke && hasRoles) {
    const message = 'User JSON contains both roles and grant/revoke';
    sendMessage(response, backend.clusterId, 400, message);
  } else if (hasGrantOrRevoke) {
    sendUser(context, 200, await changes.updateUser(body));
  } else if (hasRoles) {
    sendUser(context, 200, await changes.createUser(body));
  } else {
    const { created, outcome } = await changes.createOrUpdateUser(body);
    sendUser(context, created ? 201 : 200, outcome);
  }
}

async function deleteUser(context: RequestContext): Promise<void> {
  sendEmptyResult(context, await context.changes.deleteUser(context.name), 'a user was deleted');
}

function listRoles({ backend, response }: RequestContext): void {
  const { auth } = backend;
  const roles = auth.roleNames().flatMap((name) => auth.role(name)?.value ?? []);
  sendJson(response, backend, 200, { roles: roles.map(roleBody) });
}

function getRole({ backend, response, name }: RequestContext): void {
  const role = backend.auth.role(name)?.value;
  if (role === undefined) {
    sendMessage(response, backend.clusterId, 404, `auth: Role ${name} does not exist.`);
  } else {
    sendJson(response, backend, 200, roleBody(role));
  }
}

async function putRole(context: RequestContext): Promise<void> {
  const { backend, changes, response, name } = context;
  const text = await readText(context);
  if (text === undefined) return;
  const body = parseRoleBody(text);
  if (body === undefined) {
    sendMessage(response, backend.clusterId, 400, 'Invalid JSON in request body.');
    return;
  }
  if (body.role !== name) {
    const message = 'Role JSON name does not match the name in the URL';
    sendMessage(response, backend.clusterId, 400, message);
    return;
  }
  if (hasNoPatterns(body.grant) && hasNoPatterns(body.revoke)) {
    sendRole(context, 201, await changes.createRole(name, body.permissions));
  } else if (!hasNoPatterns(body.permissions)) {
    const message = 'Role JSON contains both permissions and grant/revoke';
    sendMessage(response, backend.clusterId, 400, message);
  } else {
    sendRole(context, 200, await changes.updateRole(name, body));
  }
}

async function deleteRole(context: RequestContext): Promise<void> {
  sendEmptyResult(context, await context.changes.deleteRole(context.name), 'a role was deleted');
}

/**
 * Builds the JSON body for a user, with each role's permissions. Deleted roles are omitted, whereas
 * etcd hides the whole user.
 */
function userBody(backend: Backend, { user, roles }: User): object {
  const existingRoles = (roles ?? []).flatMap((name) => backend.auth.role(name)?.value ?? []);
  return existingRoles.length === 0 ? { user } : { user, roles: existingRoles.map(roleBody) };
}

/** Returns the body, or undefined after sending a 413 response. */
async function readText({
  backend,
  request,
  response,
}: RequestContext): Promise<string | undefined> {
  const body = await readBody(request, bodyBytesMax);
  if (body !== undefined) return body.toString('utf8');
  sendMessage(response, backend.clusterId, 413, `the body is larger than ${bodyBytesMax} bytes`);
  return undefined;
}

/** Responds with the changed user, never including the password. */
function sendUser(context: RequestContext, status: number, outcome: ChangeResult<User>): void {
  if (!logSuccessOrSendError(context, outcome, 'a user was changed')) return;
  const { user, roles } = outcome.value;
  sendJson(context.response, context.backend, status, { user, roles });
}

function sendRole(context: RequestContext, status: number, outcome: ChangeResult<Role>): void {
  if (!logSuccessOrSendError(context, outcome, 'a role was changed')) return;
  sendJson(context.response, context.backend, status, roleBody(outcome.value));
}

function sendEmptyResult(
  context: RequestContext,
  outcome: ChangeResult<undefined>,
  logMessage: string,
): void {
  if (!logSuccessOrSendError(context, outcome, logMessage)) return;
  const { backend, response } = context;
  const headers = ['Content-Type', 'application/json', 'X-Etcd-Cluster-Id', backend.clusterId];
  sendText(response, 200, headers, '');
}

/** Logs a successful change and returns true. Otherwise sends the error response and returns false. */
function logSuccessOrSendError<T>(
  { backend, logger, response, name }: RequestContext,
  outcome: ChangeResult<T>,
  logMessage: string,
): outcome is { readonly ok: true; readonly value: T } {
  if (outcome.ok) {
    logger.info(logMessage, name === '' ? {} : { name });
    return true;
  }
  if ('failure' in outcome) {
    sendMessage(response, backend.clusterId, 500, failureText(outcome.failure));
  } else {
    sendMessage(response, backend.clusterId, outcome.status, outcome.message);
  }
  return false;
}

function sendJson(response: ServerResponse, backend: Backend, status: number, body: object): void {
  const headers = ['Content-Type', 'application/json', 'X-Etcd-Cluster-Id', backend.clusterId];
  sendText(response, status, headers, `${toGoJson(body)}\n`);
}
