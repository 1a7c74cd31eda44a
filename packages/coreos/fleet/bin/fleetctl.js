#!/usr/bin/env node
void import('../../../../dist/bin/fleetctl.js');
