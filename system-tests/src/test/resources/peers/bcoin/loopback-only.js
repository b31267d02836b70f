// Stops bcoin from looking up its public address and from connecting to anything but loopback.
'use strict';
const net = require('net');
const bdns = require('bdns');
bdns.getIPv4 = bdns.getIPv6 = async () => { throw new Error('lookup disabled'); };
const connect = net.Socket.prototype.connect;
net.Socket.prototype.connect = function (...args) {
  const first = Array.isArray(args[0]) ? args[0][0] : args[0];
  const host = first && typeof first === 'object' ? first.host : args[1];
  if (typeof host === 'string' && !/^(127\.|::1$|localhost$)/.test(host)) {
    process.nextTick(() => this.destroy(new Error('not loopback: ' + host)));
    return this;
  }
  return connect.apply(this, args);
};
