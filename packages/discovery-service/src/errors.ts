// The errors of this package.
import { CodedError } from '@corral/kit';

export class DiscoveryServiceError extends CodedError<
  'E_DISCOVERY_STORE' | 'E_DISCOVERY_FLAGS' | 'E_DISCOVERY_LISTEN'
> {}
