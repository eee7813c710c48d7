package system

import "cmp"

// TenantLimits bound the state and the work that one owner or one organization can cause. In an input, 0 keeps a limit; in the
// stored settings, it selects the default.
type TenantLimits struct {
	Orgs                int64 `cbor:"1,keyasint,omitempty" json:"max_orgs_per_user,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"organizations that a self-registered user can create; default 20"`
	WriteBytes          int64 `cbor:"2,keyasint,omitempty" json:"max_write_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the calls of a self-registered user can write in an hour; default 512 MiB"`
	Schedules           int64 `cbor:"3,keyasint,omitempty" json:"max_schedules,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"schedules of an owner; default 10,000"`
	OrgSchedules        int64 `cbor:"4,keyasint,omitempty" json:"max_org_schedules,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"schedules of an organization; default 50,000"`
	ScheduleBytes       int64 `cbor:"5,keyasint,omitempty" json:"max_schedule_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the schedules of an owner can create in an hour; default 128 MiB"`
	OrgScheduleBytes    int64 `cbor:"6,keyasint,omitempty" json:"max_org_schedule_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the schedules of an organization can create in an hour; default 512 MiB"`
	WaitingJobs         int64 `cbor:"7,keyasint,omitempty" json:"max_waiting_jobs,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"jobs of an owner that have not ended; default 2,000,000"`
	OrgWaitingJobs      int64 `cbor:"8,keyasint,omitempty" json:"max_org_waiting_jobs,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"jobs of an organization that have not ended; default 8,000,000"`
	WaitingBytes        int64 `cbor:"9,keyasint,omitempty" json:"max_waiting_bytes,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes in the payloads of an owner's jobs that have not ended; default 1 GiB"`
	OrgWaitingBytes     int64 `cbor:"10,keyasint,omitempty" json:"max_org_waiting_bytes,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes in the payloads of an organization's jobs that have not ended; default 4 GiB"`
	Rules               int64 `cbor:"11,keyasint,omitempty" json:"max_notification_rules,omitempty" op:"schema=6,since=11,min=1,max=1000" doc:"notification rules of an owner; default 100"`
	OrgRules            int64 `cbor:"12,keyasint,omitempty" json:"max_org_notification_rules,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"notification rules of an organization; default 1,000"`
	Recipients          int64 `cbor:"13,keyasint,omitempty" json:"max_recipients_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"notifications that the rules of an owner can create in an hour; default 500,000"`
	OrgRecipients       int64 `cbor:"14,keyasint,omitempty" json:"max_org_recipients_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"notifications that the rules of an organization can create in an hour; default 2,000,000"`
	FailedDeliveries    int64 `cbor:"15,keyasint,omitempty" json:"max_failed_deliveries_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"failed attempts of an owner's webhooks in an hour; default 100,000"`
	OrgFailedDeliveries int64 `cbor:"16,keyasint,omitempty" json:"max_org_failed_deliveries_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"failed attempts of an organization's webhooks in an hour; default 400,000"`
	ReadBytes           int64 `cbor:"17,keyasint,omitempty" json:"max_read_audit_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the queries of a self-registered user can add to the audit trail in an hour; default 256 MiB"`
	LinkBytes           int64 `cbor:"18,keyasint,omitempty" json:"max_link_audit_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the share links of a self-registered user can add to the audit trail in an hour; default 128 MiB"`
	InboundBytes        int64 `cbor:"19,keyasint,omitempty" json:"max_inbound_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes that the sources of inbound webhooks of an owner can store in an hour; default 4 GiB"`
	FileBytes           int64 `cbor:"20,keyasint,omitempty" json:"max_file_bytes,omitempty" op:"schema=6,since=11,min=1,max=68719476736" doc:"bytes of one file, at most 64 GiB; default 1 GiB"`
	UploadBytes         int64 `cbor:"21,keyasint,omitempty" json:"max_upload_bytes_per_hour,omitempty" op:"schema=6,since=11,min=1,max=1000000000000000" doc:"bytes of files that a self-registered user can upload in an hour; default 16 GiB"`
}

var defaultTenantLimits = TenantLimits{
	Orgs: 20, WriteBytes: 512 << 20, ReadBytes: 256 << 20, LinkBytes: 128 << 20,
	InboundBytes: 4 << 30,
	FileBytes:    1 << 30, UploadBytes: 16 << 30,
	Schedules: 10_000, OrgSchedules: 50_000,
	ScheduleBytes: 128 << 20, OrgScheduleBytes: 512 << 20,
	WaitingJobs: 2_000_000, OrgWaitingJobs: 8_000_000,
	WaitingBytes: 1 << 30, OrgWaitingBytes: 4 << 30,
	Rules: 100, OrgRules: 1000,
	Recipients: 500_000, OrgRecipients: 2_000_000,
	FailedDeliveries: 100_000, OrgFailedDeliveries: 400_000,
}

func (l *TenantLimits) fields() [21]*int64 {
	return [...]*int64{
		&l.Orgs, &l.WriteBytes, &l.Schedules, &l.OrgSchedules, &l.ScheduleBytes, &l.OrgScheduleBytes, &l.WaitingJobs, &l.OrgWaitingJobs,
		&l.WaitingBytes, &l.OrgWaitingBytes, &l.Rules, &l.OrgRules, &l.Recipients, &l.OrgRecipients, &l.FailedDeliveries, &l.OrgFailedDeliveries,
		&l.ReadBytes, &l.LinkBytes, &l.InboundBytes, &l.FileBytes, &l.UploadBytes,
	}
}

// or returns the limits with each 0 replaced by the limit in other.
func (l TenantLimits) or(other TenantLimits) TenantLimits {
	others := other.fields()
	for i, limit := range l.fields() {
		*limit = cmp.Or(*limit, *others[i])
	}
	return l
}
