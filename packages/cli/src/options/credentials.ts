// Reads the root credentials that some commands need when authentication is enabled.
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from './output-format.js';

export type UserFlags = CommonOptions & { readonly user?: string };

/** Returns NAME:PASSWORD from `--user` or from etcdctl's environment variables. */
export function readRootCredentials(
  { user: flag }: UserFlags,
  { environment }: Context,
): string | undefined {
  const { ETCDCTL_USER: variable, ETCDCTL_PASSWORD: password = '' } = environment;
  const user = flag ?? variable ?? '';
  if (user.includes(':')) return user;
  if (user !== '' && password !== '') return `${user}:${password}`;
  if (flag === undefined) return undefined;
  throw new UsageError('--user requires a password: pass NAME:PASSWORD, or set ETCDCTL_PASSWORD');
}
