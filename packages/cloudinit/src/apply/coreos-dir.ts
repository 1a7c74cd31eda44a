/** This directory exists on every CoreOS machine and on hardly any other, so it identifies CoreOS. */
export const coreosDir = '/usr/share/coreos';
