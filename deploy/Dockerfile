# The image contains one static binary and its licences, with time zones and root certificates embedded: no shell, libraries or packages.
# `make image` builds the binary and passes a folder with it, `LICENSE`, `licenses` and an empty `data`.
FROM scratch

COPY LICENSE /LICENSE
COPY licenses /licenses
COPY weir /weir
# A new volume inherits the owner of this folder.
COPY --chown=65532:65532 data /data

USER 65532:65532
VOLUME /data
ENV WEIR_DATA=/data

# HTTP, cluster (Raft and forwarding), gossip, federation
EXPOSE 8420/tcp 8421/tcp 8422/tcp 8422/udp 8423/tcp

ENTRYPOINT ["/weir"]
CMD ["serve"]
