package lan

import "encoding/binary"

const (
	ipHeader, tcpHeader = 20, 20 // without options
	protocolTCP         = 6
	flagFIN             = 1
)

// destination returns the destination host of an IPv4 packet.
func destination(packet []byte) (host int, ok bool) {
	if len(packet) < ipHeader || packet[0]>>4 != 4 || packet[16] != 10 || packet[17] != 83 || packet[18] != 0 || packet[19] == 0 {
		return 0, false
	}
	return int(packet[19]) - 1, true
}

// segment returns the TCP segment of an IPv4 packet; nil for other protocols.
func segment(packet []byte) []byte {
	if packet[0]&0x0F != ipHeader/4 || packet[9] != protocolTCP || len(packet) < ipHeader+tcpHeader {
		return nil
	}
	return packet[ipHeader:]
}

// fromClient reports whether the side that opened the connection sent a segment. The kernel gives
// clients higher ports than those on which nodes listen.
func fromClient(tcp []byte) bool {
	return binary.BigEndian.Uint16(tcp) > binary.BigEndian.Uint16(tcp[2:])
}

// truncate removes the second half of a packet's TCP payload and ends the stream there. It changes
// the packet in place, and returns packets without such a payload as they are.
func truncate(packet []byte) []byte {
	tcp := segment(packet)
	if tcp == nil {
		return packet
	}
	payload := len(tcp) - int(tcp[12]>>4)*4
	if payload <= 0 {
		return packet
	}
	packet = packet[:len(packet)-(payload+1)/2]
	tcp = packet[ipHeader:]
	tcp[13] |= flagFIN
	binary.BigEndian.PutUint16(packet[2:], uint16(len(packet)))
	setChecksum(packet[10:12], 0, packet[:ipHeader])
	setChecksum(tcp[16:18], protocolTCP+uint32(len(tcp)), packet[12:]) // the addresses precede the segment
	return packet
}

// setChecksum writes the checksum of RFC 1071 into a field, which is part of data.
func setChecksum(field []byte, sum uint32, data []byte) {
	clear(field)
	for i, b := range data {
		sum += uint32(b) << (8 * (1 - i%2))
	}
	for sum>>16 != 0 {
		sum = sum&0xFFFF + sum>>16
	}
	binary.BigEndian.PutUint16(field, ^uint16(sum))
}
