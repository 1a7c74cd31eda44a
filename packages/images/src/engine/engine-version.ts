// Which release an engine is, and which API it speaks.
import type { IncomingMessage } from 'node:http';
import type Docker from 'dockerode';

export type Versions = {
  readonly version: string;
  readonly apiVersion: string;
  /** Podman, which answers as Docker does, and takes some things in another way. */
  readonly isPodman: boolean;
};

/** What the client's types leave open. */
type Modem = {
  dial(
    options: object,
    callback: (error: Error | null, answer: IncomingMessage | null) => void,
  ): void;
};

/**
 * Docker's own engine says both in the head of an answer that costs it nothing. For the whole answer to
 * `version` it runs programs; it is for others.
 */
export async function askVersions(docker: Docker): Promise<Versions> {
  const { server, 'api-version': apiVersion } = await headersOfPing(docker.modem as Modem);
  const version = /^Docker\/(\S+)/.exec(String(server))?.[1];
  if (version !== undefined && typeof apiVersion === 'string')
    return { version, apiVersion, isPodman: false };
  const whole = await docker.version();
  // An engine may leave them out, whatever the types say.
  const parts = (whole.Components as typeof whole.Components | undefined) ?? [];
  const isPodman = parts.some(({ Name: name }) => name === 'Podman Engine');
  return { version: whole.Version, apiVersion: whole.ApiVersion, isPodman };
}

/** It differs between releases, and an engine can be told another. Only the whole answer has it. */
export async function askOldestApi(docker: Docker): Promise<string | undefined> {
  return (await docker.version()).MinAPIVersion;
}

function headersOfPing(modem: Modem): Promise<IncomingMessage['headers']> {
  const statusCodes = { 200: true, 404: true };
  return new Promise((resolve, reject) => {
    const options = { path: '/_ping', method: 'GET', isStream: true, statusCodes };
    modem.dial(options, (error, answer) => {
      if (error !== null) reject(error);
      // Unread it would hold its connection.
      resolve(answer?.resume().headers ?? {});
    });
  });
}
