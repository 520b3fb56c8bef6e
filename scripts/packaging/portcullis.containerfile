# A venue and nothing else: the program is static, and its demo configuration is built in. `scripts/image` builds this.
FROM scratch
COPY portcullis /portcullis
# The licences of the project, and the third-party notices.
COPY licenses /licenses
COPY CHANGELOG.md /CHANGELOG.md
# An empty /tmp with mode 1777, for `sandbox` and `certify`.
COPY root /
COPY --chown=65532:65532 data /data
USER 65532:65532
VOLUME /data
ENTRYPOINT ["/portcullis"]
CMD ["serve", "--data", "/data"]
