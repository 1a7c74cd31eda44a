// The Auth service. The member that receives a password hashes it off the event loop, and only the
// hash is replicated.
import { randomInt } from 'node:crypto';
import { internalAuthenticateRequest, rpcs } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import { rootName } from '@corral/mvcc';
import type { HeaderResponse } from '@corral/mvcc';
import { passwordBytesMax } from '../../../auth/hasher.js';
import type { PasswordVerifier } from '../../../auth/passwords.js';
import { identifySender } from '../../v2/http/sender.js';
import type { UnaryCalls } from './calls.js';
import { commandType } from '../machine/commands.js';
import { etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';
import { authChangeNames } from '../machine/auth-changes.js';
import type { AuthChangeName } from '../machine/auth-changes.js';
import type { Caller } from './callers.js';
import type { JwtProvider } from './jwt.js';

const tokenLength = 16;
const tokenAlphabet = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

export function authCalls(
  member: V3Member,
  passwords: PasswordVerifier,
  jwtProvider?: JwtProvider,
) {
  return {
    ...passthroughCalls(member),
    ...passwordCalls(member, passwords),
    ...loginCalls(member, passwords, jwtProvider),
    ...readCalls(member),
  } satisfies UnaryCalls;
}

/** Creates the calls that carry a password, which is hashed before the request is proposed. */
function passwordCalls(member: V3Member, passwords: PasswordVerifier) {
  const { authenticator } = member;
  const hashPassword = async (password: string): Promise<string> => {
    if (Buffer.byteLength(password) > passwordBytesMax) {
      const message = `bcrypt: password length exceeds ${passwordBytesMax} bytes`;
      throw new GrpcError(grpcStatus.unknown, message);
    }
    const hash = await passwords.hash(password);
    if (hash === undefined) throw etcdError('tooManyRequests');
    return Buffer.from(hash).toString('base64');
  };
  return {
    async userAdd({ name, password, options }, _bytes, caller) {
      authenticator.requireRoot(caller);
      const hashedPassword = options?.noPassword === true ? '' : await hashPassword(password);
      const bytes = rpcs.userAdd.request.encode({ name, options, hashedPassword });
      return member.write<HeaderResponse>(commandType.userAdd, bytes, caller);
    },
    async userChangePassword({ name, password, hashedPassword: providedHash }, _bytes, caller) {
      authenticator.requireRoot(caller);
      const hashedPassword = password === '' ? providedHash : await hashPassword(password);
      const bytes = rpcs.userChangePassword.request.encode({ name, hashedPassword });
      return member.write<HeaderResponse>(commandType.userChangePassword, bytes, caller);
    },
  } satisfies UnaryCalls;
}

function loginCalls(
  member: V3Member,
  passwords: PasswordVerifier,
  jwtProvider: JwtProvider | undefined,
) {
  const { auth, store } = member.machine;
  const issueSimpleToken = async (name: string): Promise<string> => {
    const login = internalAuthenticateRequest.encode({ name, simpleToken: randomLetters() });
    return (await member.propose<{ token: string }>(commandType.authenticate, login)).token;
  };
  return {
    async authenticate({ name, password }, _bytes, { socket }) {
      await member.readBarrier();
      for (;;) {
        if (!auth.enabled) throw etcdError('authNotEnabled');
        const { revision } = auth;
        const user = auth.user(name);
        if (user?.noPassword === true) throw new GrpcError(grpcStatus.unknown, noPasswordMessage);
        const { address } = identifySender({ socket });
        const verdict = await passwords.verify({ name, password }, user?.password, address);
        if (verdict === 'busy') throw etcdError('tooManyRequests');
        if (verdict === 'wrong') throw etcdError('authenticationFailed');
        const token = jwtProvider?.issue({ name, revision }) ?? (await issueSimpleToken(name));
        // A JWT login does not go through the Raft log, so use a read barrier to see the latest
        // changes to users.
        if (jwtProvider !== undefined) await member.readBarrier();
        // Retry if the auth data changed meanwhile, because the password may have changed.
        if (revision === auth.revision) return { header: member.header(store.revision), token };
      }
    },
  } satisfies UnaryCalls;
}

function readCalls(member: V3Member) {
  const { auth, store } = member.machine;
  const { authenticator } = member;
  const currentHeader = () => member.header(store.revision);
  return {
    async authStatus(_request, _bytes, caller) {
      await member.readBarrier();
      authenticator.requireRoot(caller);
      return { header: currentHeader(), enabled: auth.enabled, authRevision: auth.revision };
    },
    async userList(_request, _bytes, caller) {
      await member.readBarrier();
      authenticator.requireRoot(caller);
      return { header: currentHeader(), users: auth.userNames() };
    },
    async roleList(_request, _bytes, caller) {
      await member.readBarrier();
      authenticator.requireRoot(caller);
      return { header: currentHeader(), roles: auth.roleNames() };
    },
    /** Users may read their own record and their own roles without being root. */
    async userGet({ name }, _bytes, caller) {
      await member.readBarrier();
      if (authenticator.authenticate(caller).name !== name) authenticator.requireRoot(caller);
      const user = auth.user(name);
      if (user === undefined) throw etcdError('userNotFound');
      return { header: currentHeader(), roles: user.roles };
    },
    async roleGet({ role: name }, _bytes, caller) {
      await member.readBarrier();
      const currentUser = auth.user(authenticator.authenticate(caller).name);
      if (currentUser?.roles.includes(name) !== true) authenticator.requireRoot(caller);
      const role = auth.role(name);
      if (role === undefined) throw etcdError('roleNotFound');
      return {
        header: currentHeader(),
        perm: name === rootName ? [allKeysPermission] : role.permissions,
      };
    },
  } satisfies UnaryCalls;
}

/** The permission that is reported for the root role, regardless of its actual grants. */
const allKeysPermission = { permType: 2, key: '', rangeEnd: '\0' };

const noPasswordMessage = 'auth: authentication failed, password was given for no password user';

function randomLetters(): string {
  return Array.from(
    { length: tokenLength },
    () => tokenAlphabet[randomInt(tokenAlphabet.length)],
  ).join('');
}

type ChangeCall = (
  request: object,
  bytes: Uint8Array,
  caller: Caller,
) => Promise<{ header: ReturnType<V3Member['header']> }>;

/** Creates the auth calls whose requests are proposed to Raft unchanged. */
function passthroughCalls(member: V3Member) {
  const createCall =
    (name: AuthChangeName): ChangeCall =>
    (_request, bytes, caller) =>
      member.write<HeaderResponse>(commandType[name], bytes, caller);
  return Object.fromEntries(authChangeNames.map((name) => [name, createCall(name)])) as {
    readonly [Name in AuthChangeName]: ChangeCall;
  };
}
