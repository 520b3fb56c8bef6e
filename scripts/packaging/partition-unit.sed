# Turns portcullis.service into portcullis@.service.
1s|^# The venue of\(.*\)`systemctl edit portcullis`|# One partition of\1`systemctl edit portcullis@`|
s|^Description=.*|&, partition %i|
s|^After=.*|& portcullis.service\n# That unit runs all partitions, on the same data. Starting either stops the other.\nConflicts=portcullis.service|
s|^\(ExecStart=.*\) \$OPTIONS$|\1 --only %i $OPTIONS|
