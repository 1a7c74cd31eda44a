#cloud-config
# Installs a custom CA certificate that all programs on the machine trust.
write_files:
  - path: /etc/ssl/certs/example.pem
    content: |
      -----BEGIN CERTIFICATE-----
      MIIBgTCCASegAwIBAgIUCVUEj7uPT1z/Hluml2/jTZeu5/cwCgYIKoZIzj0EAwIw
      FTETMBEGA1UEAwwKRXhhbXBsZSBDQTAgFw0yNjEyMjAwNjM5NTBaGA8yMTI2MTEy
      NjA2Mzk1MFowFTETMBEGA1UEAwwKRXhhbXBsZSBDQTBZMBMGByqGSM49AgEGCCqG
      SM49AwEHA0IABJFDJyzNq5Xy87QGelVhFIH0A8d2Ggg8pzLNnH96Ul5Xu//BfE2p
      Dt6pXq+rGOs6zvPxqnQHD6TDvJDb3sc9RHyjUzBRMB0GA1UdDgQWBBThPE8SUy0W
      Uk5OFFk1TAexB+ZFwjAfBgNVHSMEGDAWgBThPE8SUy0WUk5OFFk1TAexB+ZFwjAP
      BgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0gAMEUCIANxmpewp1ENsIuQ2GGv
      fpoqDZNN7caslbFqn4y3uKr3AiEA20c19WwJxjzYRl8qgwGH7cK8VMpyvzpM2UuD
      gmzxXag=
      -----END CERTIFICATE-----
coreos:
  units:
    - name: update-ca-certificates.service
      command: start
