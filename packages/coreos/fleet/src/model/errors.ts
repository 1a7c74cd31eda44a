// The errors of this package. Messages that fleet's clients recognize keep fleet's wording.
import { CodedError } from '@corral/kit';

type FleetErrorCode =
  /** The text is not a valid unit file. `details.line` gives the line. */
  | 'E_UNIT_TEXT'
  /** The unit was rejected, and cannot be stored or started. The message gives the reason. */
  | 'E_UNIT_REFUSED'
  /** fleetd cannot start with its settings on this machine. The message names the setting to change. */
  | 'E_FLEETD_CONFIG'
  /** fleetd is unreachable, or did not carry out the request. */
  | 'E_FLEET_API'
  | 'E_FLEETCTL_USAGE';

export class FleetError extends CodedError<FleetErrorCode> {}
