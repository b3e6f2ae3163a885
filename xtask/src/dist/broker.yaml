# `headwater-broker --print-config` lists all settings.
data_dir: /var/lib/headwater
listen:
  # Anyone who reaches the client port can read and write every topic. Expose it only to trusted networks.
  client: 127.0.0.1:7650
  http: 127.0.0.1:7680
