/** Names of unsupported link types, for diagnostics. Some of them can carry IP. https://www.tcpdump.org/linktypes.html */
const NAMES: Readonly<Record<number, string>> = {
  3: 'AX.25',
  6: 'Token Ring',
  7: 'ARCNET',
  8: 'SLIP',
  10: 'FDDI',
  107: 'Frame Relay',
  119: 'Wi-Fi with a Prism header',
  122: 'IP over Fibre Channel',
  138: 'IP over FireWire',
  143: 'DOCSIS',
  163: 'Wi-Fi with an AVS header',
  187: 'Bluetooth',
  189: 'USB',
  192: 'PPI, usually Wi-Fi',
  195: '802.15.4',
  197: 'ERF',
  201: 'Bluetooth',
  220: 'USB',
  227: 'CAN bus',
  230: '802.15.4',
  231: 'D-Bus',
  247: 'InfiniBand',
  248: 'SCTP',
  249: 'USB',
  251: 'Bluetooth',
  253: 'Netlink',
  254: 'Bluetooth',
  266: 'USB',
  271: 'vsock of virtual machines',
};

/** `10 (FDDI)`, or only the number if its name is unknown. */
export function linkTypeText(linkType: number): string {
  const name = linkType >= 147 && linkType <= 162 ? 'for private use' : NAMES[linkType];
  return name === undefined ? `${linkType}` : `${linkType} (${name})`;
}
