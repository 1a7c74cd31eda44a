// The public type of `ClusterError`. Unlike the internal one, it types remedies as plain strings.
import { ClusterError as KitClusterError } from '@corral/kit';
import type { ClusterErrorCode, CodedErrorOptions } from '@corral/kit';

export { exitCodes } from '@corral/kit';
export type { ClusterErrorCode } from '@corral/kit';

export interface ClusterError
  extends Error, Pick<KitClusterError, 'code' | 'details' | 'exitCode'> {
  readonly remedies: readonly string[];
  withRemedies(remedies: readonly string[]): ClusterError;
}

export const ClusterError = KitClusterError as new (
  code: ClusterErrorCode,
  message: string,
  options?: CodedErrorOptions & { readonly remedies?: readonly string[] },
) => ClusterError;
