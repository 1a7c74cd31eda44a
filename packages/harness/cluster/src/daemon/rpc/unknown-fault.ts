// Explains the error with which an older daemon rejects a kind of fault that this release knows.
import { ClusterError, errorMessage } from '@corral/kit';
import { faultKinds } from '@corral/check/faults';

/**
 * Converts an older daemon's "invalid fault" error to E_FAULT_UNAVAILABLE, with a remedy. Returns any other
 * error unchanged.
 */
export function explainUnknownFault(error: unknown, cluster: string): unknown {
  const [, kind] =
    /^invalid fault: "kind" must be one of .*, but got "(.*)"$/.exec(errorMessage(error)) ?? [];
  const fault = faultKinds.find((knownKind) => knownKind === kind);
  if (fault === undefined) return error;
  const message = `fault ${fault} is not available here: an older release of Corral started the daemon of "${cluster}"`;
  return new ClusterError('E_FAULT_UNAVAILABLE', message, {
    cause: error,
    details: { fault },
    remedies: [`corral start ${cluster}  # replaces the daemon`],
  });
}
