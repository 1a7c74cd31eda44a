// Creates containers and networks without putting their options in the request URL, as dockerode
// does by default. The keys and passwords of a cloud-config would appear in proxy logs, and a large
// cloud-config would exceed the URL length limit.
import type Docker from 'dockerode';

export function createContainer(
  { docker }: { readonly docker: Docker },
  { name, ...body }: Docker.ContainerCreateOptions,
): Promise<Docker.Container> {
  return docker.createContainer(splitQueryAndBody(name === undefined ? {} : { name }, body));
}

export function createNetwork(
  { docker }: { readonly docker: Docker },
  body: Docker.NetworkCreateOptions,
): Promise<Docker.Network> {
  return docker.createNetwork(splitQueryAndBody({}, body));
}

/**
 * Returns dockerode options that keep query parameters separate from the request body. Its type
 * declarations lack this form.
 */
function splitQueryAndBody<T extends object>(
  query: Readonly<Record<string, string>>,
  body: Partial<T>,
): T {
  return { _query: query, _body: body } as unknown as T;
}
