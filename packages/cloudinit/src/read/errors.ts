// The error class and error codes of this package.
import { CodedError } from '@corral/kit';

export type CloudinitErrorCode =
  | 'E_USER_DATA'
  | 'E_NETCONF'
  | 'E_APPLY'
  | 'E_FETCH'
  | 'E_NOT_FOUND';

export class CloudinitError extends CodedError<CloudinitErrorCode> {}
