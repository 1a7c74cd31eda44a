// Errors of the fault-injection proxy itself.
import { CodedError } from '@corral/kit';

export class WitnessError extends CodedError<'E_WITNESS_MEMBER' | 'E_WITNESS_INTERNAL'> {}
