// Parses a member's client URL into a host and port.
import { WitnessError } from '../../injection/witness-error.js';

export type Address = { readonly url: string; readonly host: string; readonly port: number };

/** Parses a member's client URL. Throws `WitnessError` if `member` is not an http URL. */
export function parseMemberAddress(member: string): Address {
  const url = URL.parse(member);
  if (url?.protocol === 'http:') {
    return {
      url: member,
      host: url.hostname.replace(/^\[|\]$/g, ''),
      port: Number(url.port || 80),
    };
  }
  const reason =
    url?.protocol === 'https:' ? 'TLS to members is not supported' : 'it is not an http URL';
  const remedy = 'use the client URL of a member, such as http://127.0.0.1:2379';
  throw new WitnessError(
    'E_WITNESS_MEMBER',
    `the fault-injection proxy cannot forward to ${member}: ${reason}; ${remedy}`,
    { details: { member } },
  );
}
