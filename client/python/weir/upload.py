"""The bytes of a file as the body of a request."""

from __future__ import annotations

import io
from typing import IO, Iterator, Optional, Union

BLOCK = 1 << 16


class UploadBody:
    """Reads a file in blocks, so that the timeout applies to each block. Each attempt starts at
    the position that the file had at first."""

    def __init__(self, content: Union[bytes, IO[bytes]]):
        self._file = io.BytesIO(content) if isinstance(content, (bytes, bytearray, memoryview)) else content
        if not hasattr(self._file, "read") or isinstance(self._file.read(0), str):
            raise TypeError("content must be bytes or a binary file; encode a text, or open the file with the mode rb")
        #: None if the file cannot seek. It can then be sent only once.
        self.size: Optional[int] = None
        #: Whether bytes were read that cannot be read again.
        self.spent = False
        try:
            self._start = self._file.tell()
            self._file.seek(0, io.SEEK_END)
        except (AttributeError, OSError):
            return
        self.size = max(0, self._file.tell() - self._start)

    def __iter__(self) -> Iterator[bytes]:
        if self.size is None:
            self.spent = True
            yield from iter(lambda: self._file.read(BLOCK), b"")
            return
        self._file.seek(self._start)
        left = self.size
        while left:
            block = self._file.read(min(left, BLOCK))
            if not block:
                raise ValueError("the file became shorter during its upload; repeat the call when it is complete")
            left -= len(block)
            yield block
