# Keeps a grid proxy of the site's robot certificate in /etc/grid-security/proxy.pem. Only root can read the key and the proxy.
mkdir -p /etc/grid-security
cd /etc/grid-security || exit
(
    umask 077
    printenv CERTIFICATE >robot.pem
    printenv KEY >robot.key
)

cat >/etc/systemd/system/grid-proxy.service <<END
[Service]
Type=oneshot
User=root
ExecStart=/usr/bin/xrdgsiproxy init -valid 24:00 -cert $PWD/robot.pem -key $PWD/robot.key -out $PWD/proxy.new
ExecStart=/bin/mv $PWD/proxy.new $PWD/proxy.pem
END
cat >/etc/systemd/system/grid-proxy.timer <<END
[Timer]
OnCalendar=0/4:00
Persistent=true

[Install]
WantedBy=timers.target
END
systemctl daemon-reload
systemctl start grid-proxy.service
systemctl enable --now grid-proxy.timer
