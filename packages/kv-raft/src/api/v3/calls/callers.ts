// Authenticates the sender of a call, by its token or by the common name in its client certificate.
import type { Socket } from 'node:net';
import type { Requester, AuthStore } from '@corral/mvcc';
import { anonymous } from '@corral/mvcc';
import { identifySender } from '../../v2/http/sender.js';
import { etcdError, throwIfRejected } from './errors.js';
import type { SimpleTokenStore } from '../machine/tokens.js';
import type { JwtProvider } from './jwt.js';

export type Caller = {
  readonly metadata: { get(name: string): string | undefined };
  readonly socket: Socket;
  /** A call handler can set this callback to be notified when the client cancels the call. */
  onCancel: (() => void) | undefined;
  /** True for JSON gateway calls. As in etcd, a client certificate does not authenticate these. */
  readonly isJson?: boolean;
};

type LogProgress = {
  readonly appliedIndex: () => number;
  readonly readBarrier: () => Promise<void>;
};

export class CallerAuthenticator {
  readonly #auth: AuthStore;
  readonly #simpleTokens: SimpleTokenStore;
  readonly #jwtProvider: JwtProvider | undefined;
  readonly #logProgress: LogProgress;
  /**
   * The common name in each connection's client certificate. It is cached because reading a
   * certificate is slow.
   */
  readonly #commonNames = new WeakMap<Socket, string | undefined>();

  /** If `jwtProvider` is given, simple tokens are not accepted. */
  constructor(
    auth: AuthStore,
    tokens: SimpleTokenStore,
    logProgress: LogProgress,
    jwtProvider?: JwtProvider,
  ) {
    this.#auth = auth;
    this.#simpleTokens = tokens;
    this.#logProgress = logProgress;
    this.#jwtProvider = jwtProvider;
  }

  /**
   * Returns the caller's identity, which is anonymous while auth is disabled. Throws if the token
   * is invalid or has expired.
   */
  authenticate(caller: Caller): Requester {
    const { enabled, revision } = this.#auth;
    if (!enabled) return anonymous;
    const token = tokenOf(caller);
    if (token !== undefined && this.#jwtProvider !== undefined) {
      const requester = this.#jwtProvider.verify(token);
      if (requester === undefined) throw etcdError('invalidAuthToken');
      return requester;
    }
    const name =
      token === undefined ? this.#certificateName(caller) : this.#simpleTokens.use(token);
    if (name !== undefined) return { name, revision };
    if (token !== undefined) throw etcdError('invalidAuthToken');
    return anonymous;
  }

  /**
   * Returns a function that authenticates each message of a stream, and throws if auth is enabled
   * and the caller is anonymous. A JWT is verified only for the first message, because the stream
   * may outlive it. Later messages use that user's current permissions.
   */
  streamAuthenticator(caller: Caller): () => Requester {
    let name: string | undefined;
    return () => {
      if (name === undefined) {
        this.requireUser(caller);
        const requester = this.authenticate(caller);
        const isCheckedEachTime = this.#jwtProvider === undefined || tokenOf(caller) === undefined;
        if (isCheckedEachTime || requester === anonymous) return requester;
        name = requester.name;
      }
      return { name, revision: this.#auth.revision };
    };
  }

  requireUser(caller: Caller): void {
    if (this.#auth.enabled && this.authenticate(caller) === anonymous)
      throw etcdError('emptyUserName');
  }

  requireRoot(caller: Caller): void {
    throwIfRejected(this.#auth.refusalOfRoot(this.authenticate(caller)));
  }

  /**
   * Returns a promise that resolves once this member has applied the caller's login, or undefined
   * if there is no need to wait. Waiting is necessary when another member has just issued the
   * token.
   */
  waitForToken(caller: Caller): Promise<void> | undefined {
    const token = this.#auth.enabled ? tokenOf(caller) : undefined;
    if (token === undefined) return undefined;
    if (this.#jwtProvider !== undefined) {
      const { revision = 0 } = this.#jwtProvider.verify(token) ?? {};
      return revision > this.#auth.revision ? this.#logProgress.readBarrier() : undefined;
    }
    if (this.#simpleTokens.use(token) !== undefined) return undefined;
    const index = Number(/\.(\d+)$/.exec(token)?.[1] ?? 0);
    return index > this.#logProgress.appliedIndex() ? this.#logProgress.readBarrier() : undefined;
  }

  #certificateName({ socket, isJson }: Caller): string | undefined {
    if (isJson === true) return undefined;
    if (!this.#commonNames.has(socket))
      this.#commonNames.set(socket, identifySender({ socket }).commonName);
    return this.#commonNames.get(socket);
  }
}

function tokenOf({ metadata }: Caller): string | undefined {
  const token = metadata.get('token') ?? metadata.get('authorization');
  return token?.replace(/^Bearer /, '');
}
