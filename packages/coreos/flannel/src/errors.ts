// The errors of this package. Messages that also exist in flannel keep its wording.
import { CodedError } from '@corral/kit';

type FlannelErrorCode =
  /** The network configuration is invalid. The message gives the reason. */
  | 'E_NETWORK_CONFIG'
  | 'E_OUT_OF_SUBNETS'
  /** Another live node has the same public address. */
  | 'E_ADDRESS_IN_USE'
  /** Every attempt to acquire a subnet lost a race with another node. */
  | 'E_LOST_RACES'
  /** The backend of the network cannot work on this machine. */
  | 'E_BACKEND'
  /** A program that configures the machine's network has failed. */
  | 'E_PROGRAM'
  /** A program that configures the machine's network is not installed. */
  | 'E_NO_PROGRAM'
  /** The subnet.env file lacks a variable that flanneld writes, or has an invalid value. */
  | 'E_SUBNET_FILE'
  | 'E_FLANNELD_CONFIG';

export class FlannelError extends CodedError<FlannelErrorCode> {}
