domain: meet.example.org
login: {accounts: second/data/accounts, rooms: [{enter: users}]}
client: {title: Example Meetings}
recordings: recordings
record: minutes
secret-file: first/data/secret
