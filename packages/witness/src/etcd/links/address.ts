// Where a member listens.
import { WitnessError } from '../../run/witness-error.js';

export type Address = { readonly url: string; readonly host: string; readonly port: number };

/** Throws WitnessError. */
export function addressOf(member: string): Address {
  const url = URL.canParse(member) ? new URL(member) : undefined;
  if (url?.protocol === 'http:') {
    return {
      url: member,
      host: url.hostname.replace(/^\[|\]$/g, ''),
      port: Number(url.port || 80),
    };
  }
  const why = url?.protocol === 'https:' ? 'it speaks TLS' : 'it is no URL';
  const remedy = 'give the client URL of a member, such as http://127.0.0.1:2379';
  throw new WitnessError(
    'E_WITNESS_MEMBER',
    `the witness cannot stand before ${member}: ${why}; ${remedy}`,
    { details: { member } },
  );
}
