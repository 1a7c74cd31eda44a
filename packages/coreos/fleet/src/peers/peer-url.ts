// Builds the URL at which another machine's fleetd serves its peers.

/** Returns undefined if the machine has published no valid address. */
export function peerUrl(publicIp: string, port: number): URL | undefined {
  const text = `http://${publicIp.includes(':') ? `[${publicIp}]` : publicIp}:${port}`;
  return URL.parse(text) ?? undefined;
}
